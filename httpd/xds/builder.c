/* Builds a configuration whenever its facts change; see builder.h. */
#include <stdlib.h>
#include <sys/param.h>

#include "builder.h"
#include "common/base/xmalloc.h"
#include "common/daemon/worker.h"
#include "facts.h"
#include "httpd/connect/verdict.h"

/* Wait this long for missing facts before a partial result is sent. The first
 * result waits longer, because Envoy may still have a whole configuration from
 * an earlier stream. */
#define HOLD_FIRST SECONDS(5)
#define HOLD	   SECONDS(1)
/* After a result, pause for three times the duration of its build, and at least
 * 20 ms, so that frequent changes cannot keep a worker busy. */
#define REST_MIN    MILLISECONDS(20)
#define REST_FACTOR 3
/* A build runs in WORKER_SHORT if its facts are smaller than this, and the last
 * build took less than this time. For SCOPE_SECURITY only the size counts. */
#define SHORT_BYTES (256 * 1024)
#define SHORT_TIME  MILLISECONDS(100)

struct dependency {
	LIST_ENTRY(dependency) link;
	struct follower follower;
	struct reply *reply; /* a reference during a build, or NULL */
};

struct builder {
	struct httpd *httpd; /* lent */
	built_fn *built;     /* NULL: free the builder after this build */
	void *arg;
	struct admission *admission; /* lent by the stream */
	struct audience
	    *audience;	     /* of the dependencies; a reference, or NULL */
	struct delta *delta; /* lent by the stream, or NULL */
	struct arena arena;  /* of the input's texts */
	LIST_HEAD(, dependency) dependencies;
	ev_timer next; /* begins a build */
	struct instant rests_until;
	struct instant holds_until; /* INSTANT_NEVER if nothing is held back */
	bool has_result;
	bool has_new_facts; /* since the last result */
	bool is_stale;	    /* a fact has changed since the last build began */
	unsigned rejected_types; /* for the next build */
	uint32_t rules_salt;	 /* likewise */
	uint64_t warnings_hash;	 /* of those that were logged last */
	bool is_building;	 /* a worker uses the members below */
	struct job job;
	struct arena facts; /* of the input's facts and clusters */
	struct build_input input;
	struct build_result result;
	struct duration took;
};

static void
build_schedule(struct builder *b)
{
	struct instant at = b->is_stale ? b->rests_until : b->holds_until;

	if (!b->is_building && at.ns != INSTANT_NEVER.ns)
		httpd_timer_set(
		    b->httpd, &b->next, instant_since(at, instant_now()));
}

static void
on_changed(void *arg)
{
	struct builder *b = arg;

	if (b->is_stale)
		return;
	b->is_stale = true;
	build_schedule(b);
}

/* --- Dependencies. --- */

static void
dependency_add(struct builder *b, struct slice key)
{
	struct dependency *d = xcalloc(1, sizeof(*d));

	d->follower = (struct follower){ .changed = on_changed, .arg = b };
	fact_follow(b->httpd, b->audience, key, &d->follower);
	LIST_INSERT_HEAD(&b->dependencies, d, link);
	b->is_stale |= fact_reply(d->follower.fact) != NULL ||
		       fact_error(d->follower.fact).size > 0;
}

static void
dependency_free(struct dependency *d)
{
	LIST_REMOVE(d, link);
	fact_leave(&d->follower);
	free(d);
}

static void
audience_set(struct builder *b, struct audience *audience)
{
	struct dependency *d, *next;

	if (audience == b->audience)
		return;
	LIST_FOREACH_SAFE(d, &b->dependencies, link, next)
		dependency_free(d);
	audience_release(b->audience);
	b->audience = audience_hold(audience);
}

/* Give the input the facts as they are now. Returns their size. */
static size_t
facts_lend(struct builder *b)
{
	struct build_fact *to;
	struct dependency *d;
	size_t count = 0, size = 0;

	LIST_FOREACH(d, &b->dependencies, link)
		count++;
	b->input.facts = to = arena_array(&b->facts, count, sizeof(*to));
	b->input.fact_count = count;
	LIST_FOREACH(d, &b->dependencies, link) {
		const struct fact *fact = d->follower.fact;

		*to = (struct build_fact){ .key = fact_key(fact), .owner = d };
		if ((d->reply = fact_reply(fact)) != NULL) {
			d->reply->references++;
			to->reply = buf_slice(&d->reply->bytes);
		}
		to->error = arena_copy(&b->facts, fact_error(fact));
		to->is_lasting = fact_keeps_failing(fact);
		size += to->key.size + to->reply.size;
		to++;
	}
	return (size);
}

static void
facts_take_back(struct builder *b)
{
	for (size_t i = 0; i < b->input.fact_count; i++) {
		struct dependency *d = b->input.facts[i].owner;

		reply_release(d->reply);
		if (!b->input.facts[i].is_used)
			dependency_free(d);
	}
	arena_deinit(&b->facts);
}

/* --- Builds. --- */

static void
warnings_log(struct builder *b)
{
	struct slice rest = buf_slice(&b->result.warnings);
	size_t end;

	if (slice_hash(rest) == b->warnings_hash)
		return;
	b->warnings_hash = slice_hash(rest);
	while ((end = slice_find(rest, '\0', 0)) != SIZE_MAX) {
		log_warn(XDS_LOG_NAME, "incomplete configuration",
		    "proxy=%.*s error=\"%.*s\"", SLICE_ARGS(b->input.proxy_id),
		    SLICE_ARGS(slice_head(rest, end)));
		rest = slice_tail(rest, end + 1);
	}
}

static bool
is_held_back(struct builder *b, struct instant now)
{
	if (b->result.outcome != BUILD_PARTIAL || !b->has_new_facts ||
	    b->input.scope == SCOPE_SECURITY)
		return (false);
	if (b->holds_until.ns == INSTANT_NEVER.ns)
		b->holds_until =
		    instant_add(now, b->has_result ? HOLD : HOLD_FIRST);
	return (instant_before(now, b->holds_until));
}

static void
result_take(struct builder *b)
{
	enum build_outcome outcome = b->result.outcome;
	struct instant now = instant_now();

	for (size_t i = 0;
	     outcome <= BUILD_BLOCKED && i < b->result.missing.count; i++) {
		dependency_add(b, b->result.missing.items[i]);
		b->has_new_facts = true;
	}
	warnings_log(b);
	if (is_held_back(b, now))
		return;
	b->holds_until = INSTANT_NEVER;
	if (outcome == BUILD_BLOCKED)
		return;
	b->has_result = true;
	b->has_new_facts = false;
	b->rests_until = instant_add(
	    now, NANOSECONDS(MAX(REST_MIN.ns, REST_FACTOR * b->took.ns)));
	b->built(b->arg, &b->result);
}

static void
on_built(void *arg)
{
	struct builder *b = arg;

	facts_take_back(b);
	if (b->built != NULL &&
	    b->audience == admission_audience(b->admission, REACH_TOKEN))
		result_take(b);
	build_result_deinit(&b->result);
	b->is_building = false;
	if (b->built != NULL)
		build_schedule(b);
	else
		builder_free(b);
}

/* Runs in a worker. */
static void
build(void *arg)
{
	struct builder *b = arg;
	struct instant begun = instant_now();

	build_run(&b->input, &b->result);
	b->took = instant_since(instant_now(), begun);
}

static void
on_next(struct ev_loop *loop UNUSED, ev_timer *timer, int events UNUSED)
{
	struct builder *b = timer->data;
	const struct reply *registration = admission_reply(b->admission);
	bool is_short;

	b->is_stale = false;
	audience_set(b, admission_audience(b->admission, REACH_TOKEN));
	if (registration == NULL)
		return;
	b->input.registration =
	    arena_copy(&b->facts, buf_slice(&registration->bytes));
	b->input.registration_error =
	    arena_copy(&b->facts, admission_warning(b->admission));
	is_short =
	    facts_lend(b) < SHORT_BYTES &&
	    (b->took.ns < SHORT_TIME.ns || b->input.scope == SCOPE_SECURITY);

	b->input.allows_by_default =
	    fallback_allows(verdict_fallback(b->httpd->daemon->config));
	b->input.rejected_types = b->rejected_types;
	b->input.rules_salt = b->rules_salt;
	if (b->delta != NULL) {
		b->input.is_early = !delta_knows_clusters(b->delta);
		b->input.clusters = delta_clusters(b->delta, &b->facts);
	}
	b->is_building = true;
	b->job = (struct job){ .run = build, .done = on_built, .arg = b };
	worker_add(
	    b->httpd->daemon->workers[is_short ? WORKER_SHORT : WORKER_LONG],
	    &b->job);
}

/* The texts are copied, because a reload frees the configuration. */
struct builder *
builder_new(struct httpd *h, const struct build_input *given,
    struct admission *admission, struct delta *delta, built_fn *built,
    void *arg)
{
	const struct config *config = h->daemon->config;
	struct builder *b = xcalloc(1, sizeof(*b));
	struct arena *arena = &b->arena;

	b->httpd = h;
	b->built = built;
	b->arg = arg;
	b->admission = admission;
	b->delta = delta;
	b->input = (struct build_input){
		.proxy_id = arena_copy(arena, given->proxy_id),
		.token = arena_copy(arena, given->token),
		.api = given->api,
		.scope = given->scope,
		.has_safe_regex = given->has_safe_regex,
		.datacenter =
		    arena_copy(arena, slice_of_text(config->datacenter)),
		.domains[0] = arena_copy(arena, config->keys.domain),
		.domains[1] = arena_copy(arena, config->keys.alt_domain),
		.agent_address =
		    arena_copy(arena, slice_of_text(config->advertise_address)),
		.agent_wan_address = arena_copy(
		    arena, slice_of_text(config->advertise_wan_address)),
	};
	b->holds_until = INSTANT_NEVER;
	ev_timer_init(&b->next, on_next, 0, 0);
	b->next.data = b;
	return (b);
}

void
builder_refresh(struct builder *b)
{
	on_changed(b);
}

void
builder_adapt(struct builder *b, unsigned rejected_types, uint32_t rules_salt)
{
	if (rejected_types != b->rejected_types ||
	    rules_salt != b->rules_salt ||
	    (b->input.is_early && delta_knows_clusters(b->delta)))
		on_changed(b);
	b->rejected_types = rejected_types;
	b->rules_salt = rules_salt;
}

void
builder_free(struct builder *b)
{
	if (b == NULL)
		return;
	b->built = NULL;
	if (b->is_building)
		return;
	audience_set(b, NULL);
	ev_timer_stop(b->httpd->daemon->loop, &b->next);
	arena_wipe(&b->arena);
	free(b);
}
