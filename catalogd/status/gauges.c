/* Gauges of members, services and the signing CA; see gauges.h. */
#include <string.h>

#include "catalogd/catalogd.h"
#include "catalogd/core/mesh/ca.h"
#include "catalogd/core/store/index.h"
#include "common/codec/x509.h"
#include "common/metrics/condition.h"
#include "common/metrics/metrics.h"
#include "gauges.h"

/* The pause after a count of the services that are down is so many times as
 * long as the count, within these bounds. */
#define DOWN_PAUSE_FACTOR 100
#define DOWN_PAUSE_MIN	  SECONDS(5)
#define DOWN_PAUSE_MAX	  SECONDS(30)

static void
gauge_set(const struct catalogd *c, enum metric_id id, size_t value)
{
	struct slice datacenter = slice_of_text(c->daemon->config->datacenter);

	metrics_add_labelled(id, &datacenter, (double)value);
}

static void
members_measure(const struct catalogd *c)
{
	size_t servers = 0;
	const struct member *m;

	if (!c->leader.members.is_complete)
		return;
	SERVERS_EACH(&c->leader.members, m)
		servers += m->serf.status == MEMBER_ALIVE;
	gauge_set(c, METRIC_members_servers, servers);
	gauge_set(
	    c, METRIC_members_clients, c->leader.members.live_client_count);
}

static void
named_end(struct down_gauges *g)
{
	while (g->named_count > 0) {
		struct metric *m = g->named[--g->named_count];

		metric_add(m, 0); /* statsd keeps the last value of a gauge */
		metric_release(m);
	}
}

/* Series that go on are never ended in between, or a scrape could miss them. */
static void
named_replace(struct down_gauges *g, const struct slice_list *names)
{
	struct metric *named[SERVICES_NAMED_MAX] = {};

	for (size_t i = 0; i < names->count; i++) {
		named[i] = metrics_fixed(METRIC_service_down, &names->items[i]);
		metric_add(named[i], 1);
		for (size_t k = 0; k < g->named_count; k++)
			if (g->named[k] == named[i])
				g->named[k] = NULL;
	}
	named_end(g);
	for (; g->named_count < names->count; g->named_count++)
		g->named[g->named_count] = named[g->named_count];
}

static void
down_done(void *arg, struct status_services *services)
{
	struct down_gauges *g = arg;
	struct instant now = instant_now();
	int64_t pause = instant_since(now, g->begun).ns * DOWN_PAUSE_FACTOR;

	g->is_counting = false;
	if (!g->is_wanted || services == NULL) {
		g->index = 0;
		return;
	}
	pause = pause > DOWN_PAUSE_MIN.ns ? pause : DOWN_PAUSE_MIN.ns;
	pause = pause < DOWN_PAUSE_MAX.ns ? pause : DOWN_PAUSE_MAX.ns;
	g->next_at = instant_add(now, NANOSECONDS(pause));
	metrics_add(METRIC_services_down, (double)services->down);
	named_replace(g, &services->names);
	condition_measure(FAULT_CHECK_FLAPS, services->warnings.count);
	/* Flapping also ends without a change to the catalog. */
	if (services->warnings.count > 0)
		g->index = 0;
}

static void
down_measure(struct down_gauges *g, struct catalogd *c)
{
	uint64_t index = index_of_catalog(c->state, true);

	if (!c->leader.is_leading || g->is_counting || g->index == index ||
	    instant_before(instant_now(), g->next_at))
		return;
	g->is_counting = g->is_wanted = true;
	g->index = index;
	g->begun = instant_now();
	services_count_down(c, down_done, g);
}

/* The primary datacenter signs with the root, and any other with its newest
 * intermediate. Returns 0 if there is no such certificate. */
static int64_t
signer_end_read(const struct config *config, const struct ca_root *root)
{
	const struct slice_list *chain = &root->intermediate_certs;
	struct slice pem = root->root_cert;
	struct arena arena = {};
	struct buf why = {};
	struct x509 cert;
	int64_t end = 0;

	if (strcmp(config->datacenter, config->primary_datacenter) != 0)
		pem = chain->count > 0 ? chain->items[chain->count - 1]
				       : SLICE("");
	if (x509_read(pem, &arena, &cert, &why) == ERR_OK)
		end = cert.not_after.seconds;
	buf_deinit(&why);
	arena_deinit(&arena);
	return (end);
}

static void
signer_measure(struct gauges *g, const struct catalogd *c, int64_t now)
{
	const struct ca_root *root = ca_active_root(c->state);
	uint64_t index = root != NULL ? root->indexes.modify_index : 0;

	if (g->root_index != index) {
		g->root_index = index;
		g->signer_end =
		    root != NULL ? signer_end_read(c->daemon->config, root) : 0;
	}
	if (g->signer_end != 0)
		metrics_add(
		    METRIC_signer_expiry, (double)(g->signer_end - now));
	else
		metrics_end(METRIC_signer_expiry);
}

void
gauges_measure(struct gauges *g, struct catalogd *c, int64_t now)
{
	members_measure(c);
	gauge_set(c, METRIC_state_services, index_count_services(c->state));
	down_measure(&g->down, c);
	signer_measure(g, c, now);
}

void
gauges_resign(struct gauges *g)
{
	g->down.is_wanted = false;
	g->down.index = 0;
	metrics_end(METRIC_services_down);
	condition_measure(FAULT_CHECK_FLAPS, 0);
	named_end(&g->down);
}
