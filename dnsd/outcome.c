/*
 * Counts each answer as a success or a failure of the duty to answer DNS.
 *
 * An empty answer is wrong if the agent's token hides the whole catalog, and
 * right if it hides only some services. Empty answers come from the cache too,
 * so catalogd does not see them. Therefore dnsd asks catalogd about the token
 * when all its answers have been empty for a while.
 *
 * Tests  tests/cluster/outcomes_test.py
 */
#include "common/metrics/duty.h"
#include "common/model/why_types.h"
#include "dnsd.h"

#define ASK_DEADLINE SECONDS(10)
/* The first pause also holds while the token hides everything. The second keeps
 * agents that get only unknown names from loading the servers. */
#define PAUSE_IN_DOUBT SECONDS(3)
#define PAUSE_AT_EASE  SECONDS(30)

static void
on_hidden(void *arg, const struct answer *answer)
{
	struct hiding *h = arg;
	struct arena arena = { 0 };
	struct why_hidden hidden = { 0 };

	h->is_asking = false;
	if (h->ask_at.ns == 0)
		return;
	buf_reset(&h->cause);
	if (answer->err == ERR_OK &&
	    type_decode_all(&why_hidden_type, answer->body, &arena, &hidden) ==
		ERR_OK)
		buf_put_slice(&h->cause, hidden.cause);
	h->is_fault = hidden.is_fault;
	h->ask_at = instant_add(
	    instant_now(), h->cause.size > 0 ? PAUSE_IN_DOUBT : PAUSE_AT_EASE);
	arena_deinit(&arena);
}

static void
hiding_follow(struct dnsd *d, bool is_empty)
{
	struct hiding *h = &d->hiding;

	if (!is_empty) {
		h->ask_at = INSTANT_NONE;
		h->cause.size = 0;
	} else if (h->ask_at.ns == 0) {
		h->ask_at = instant_add(d->now, PAUSE_IN_DOUBT);
	} else if (!h->is_asking && instant_before(h->ask_at, d->now)) {
		h->is_asking = true;
		edge_ask(d->daemon->edges[DAEMON_catalogd],
		    METHOD_Agent_WhyHidden, &empty_type, &(struct empty){},
		    ASK_DEADLINE, on_hidden, h);
	}
}

/* An answer without records and without NXDOMAIN says nothing about the token,
 * because the name may lack only that type. */
void
outcome_count(struct dnsd *d, const struct dns_answer *answer,
    const struct lag *lag, struct duration waited)
{
	const struct hiding *h = &d->hiding;
	bool is_empty = answer->rcode == DNS_NXDOMAIN, is_hidden;

	if (answer->rcode == DNS_SERVFAIL) {
		if (lag->outage.size > 0)
			duty_fail(
			    DUTY_DNS_QUERY, "%.*s", SLICE_ARGS(lag->outage));
		return;
	}
	if (answer->is_refused || answer->is_forwarded)
		return;
	if (d->daemon->config->keys.acl.enabled && answer->is_by_token &&
	    (is_empty || answer->order_count > 0))
		hiding_follow(d, is_empty);
	is_hidden = is_empty && answer->is_by_token && h->cause.size > 0;
	if (is_hidden && h->is_fault && answer->is_filtered)
		duty_fail(
		    DUTY_DNS_QUERY, "%.*s", SLICE_ARGS(buf_slice(&h->cause)));
	else if (is_hidden)
		duty_falter(
		    DUTY_DNS_QUERY, "%.*s", SLICE_ARGS(buf_slice(&h->cause)));
	else if (waited.ns >= DUTY_LATE.ns)
		duty_falter(DUTY_DNS_QUERY,
		    "the servers take over %.0f s to answer",
		    duration_seconds(DUTY_LATE));
	else
		duty_succeed(DUTY_DNS_QUERY);
}
