/* The checks of shared instances; see shared_checks.h. */
#include <assert.h>

#include "absence.h"
#include "shareable.h"
#include "shared_checks.h"

#define OUTAGE_REVIEW_PAUSE SECONDS(10)

void
shared_checks_configure(
    struct shared_checks *sc, const struct local_config *config)
{
	sc->local.config = *config;
	sc->local.config.node = SHARED_NODE;
}

void
shared_checks_init(
    struct shared_checks *sc, const struct local_config *config, uint64_t seed)
{
	*sc = (struct shared_checks){ .pause = { .kind = AGENDA_SYNC },
		.pulse = { .kind = AGENDA_SYNC } };
	local_init(&sc->local, config, seed);
	shared_checks_configure(sc, config);
	sc->local.runs = SHARED_RUN_BIT;
	sc->local.is_shared = true;
}

void
shared_checks_deinit(struct shared_checks *sc)
{
	takeovers_clear(&sc->takeovers);
	local_deinit(&sc->local);
}

/* --- Changes of the catalog. --- */

/* Rows are removed from the end of their tables, which moves no others. */
static void
round_begin(struct shared_checks *sc, uint64_t round)
{
	struct local *l = &sc->local;

	while (l->checks.count > 0)
		local_check_forget(
		    l, (void *)l->checks.rows[l->checks.count - 1]);
	while (l->services.count > 0)
		local_service_forget(
		    l, (void *)l->services.rows[l->services.count - 1]);
	takeovers_clear(&sc->takeovers);
	sc->outage = (struct outage){};
	agenda_clear(&l->agenda, &sc->pause);
	agenda_clear(&l->agenda, &sc->pulse);
	sc->is_reporting = false;
	sc->round = round;
}

static void
ttl_restart(struct local *l, struct local_check *c, struct instant now)
{
	if (c->kind == CHECK_TTL)
		agenda_set(
		    &l->agenda, &c->timer, instant_add(now, c->type.ttl));
}

/* Take a status that the catalog has got in another way than by our reports. A
 * check that is held stays critical, and is reported again. Such a change is no
 * flapping: the batch may just be older than our last report. */
static void
status_take(struct local *l, struct local_check *c,
    const struct health_check *stored, struct instant now)
{
	struct damping damping = c->hold.damping;
	enum check_status status;

	if (agenda_has(&c->hold.timer) ||
	    slice_equal(c->check.status, stored->status) ||
	    !check_status_parse(stored->status, &status))
		return;
	c->hold.damping = (struct damping){};
	local_restore_status(l, c, status, stored->output, now);
	c->hold.damping = damping;
	if (!agenda_has(&c->timer))
		ttl_restart(l, c, now);
}

/* The catalog's status counts as the last result, so a single run of a new
 * leader does not get past failures_before_critical or success_before_passing.
 * A critical check without output has not run yet. */
static void
history_assume(struct local_check *c)
{
	enum check_status status;

	c->has_had_output = c->check.output.size > 0;
	if (check_status_parse(c->check.status, &status) &&
	    (status != CHECK_CRITICAL || c->has_had_output))
		(void)check_counts_add(&c->counts, status);
}

static bool
is_as_defined(const struct local_check *c, const struct shared_check *from)
{
	return (slice_equal(c->check.service_id, from->check.service_id) &&
		type_equal(&check_type_type, &c->type, from->type));
}

static bool
is_same_row(const struct local_check *c, const struct shared_check *from)
{
	return (c != NULL && c->check.indexes.create_index ==
				 from->check.indexes.create_index);
}

static struct local_check *
check_take(struct local *l, const struct shared_instance *instance,
    const struct shared_check *from, struct instant now)
{
	const struct check_registration registration = {
		.check = from->check, .type = from->type, .source = SOURCE_API
	};
	struct local_check *c = local_check_find(l, from->check.check_id);
	bool is_new = !is_same_row(c, from);
	bool has_news = !is_new && !c->mark.is_in_sync;

	if (is_new && c != NULL)
		local_check_forget(l, c);
	if (is_new || !is_as_defined(c, from)) {
		local_put_check(l, &registration, now);
		c = local_check_find(l, from->check.check_id);
		history_assume(c);
	}
	c->check.has_passed = from->check.has_passed;
	/* Like a heartbeat, a full TTL allows one more; see ttls_extend(). */
	if (is_new || instance->is_renewed)
		c->ttl.has_heartbeat = true;
	if (instance->is_renewed)
		ttl_restart(l, c, now);
	c->taken_since = instance->is_held ? instant_min(c->taken_since, now)
					   : INSTANT_NEVER;
	if (!has_news)
		status_take(l, c, &from->check, now);
	/* Another status may be newer than the report that is under way. */
	if (!slice_equal(c->check.status, from->check.status))
		local_check_changed(l, c);
	else if (!has_news)
		local_check_assume_synced(l, c);
	return (c);
}

/* Returns the time after which an instance is removed for a critical check that
 * names no time itself, or 0 for never. A longer time of another check is not
 * cut short. */
static struct duration
reap_default(const struct shared_instance *instance)
{
	struct duration longest = SHARED_REPLICA_REAP;

	if (!instance->is_replica)
		return ((struct duration){});
	for (size_t i = 0; i < instance->checks.count; i++) {
		const struct check_type *t = instance->checks.items[i].type;

		if (t != NULL && check_deregister_after(t).ns > longest.ns)
			longest = check_deregister_after(t);
	}
	return (longest);
}

static void
reap_default_set(struct local *l, struct local_check *c, struct duration after,
    struct instant now)
{
	if (check_deregister_after(&c->type).ns > 0)
		return;
	c->deregister_after = after;
	if (after.ns > 0 && !agenda_has(&l->reap_timer))
		agenda_set(&l->agenda, &l->reap_timer,
		    instant_add(now, CHECK_REAP_INTERVAL));
}

/* The state comes from other machines, so a check is judged again here. */
static bool
is_to_run(const struct shared_check *from)
{
	return (from->type != NULL && check_validate(from->type) == NULL &&
		shareable_check(from->type));
}

/* Drop the rows that an instance no longer has. That begins with the last one,
 * which moves the fewest others in the tables. */
static void
checks_prune(struct local *l, const struct shared_instance *from)
{
	struct local_check *c;
	size_t count = 0;

	for (; (c = local_check_of(l, from->id, count)) != NULL; count++)
		c->is_listed = false;
	for (size_t i = 0; from->service != NULL && i < from->checks.count;
	    i++) {
		const struct shared_check *one = &from->checks.items[i];

		c = local_check_find(l, one->check.check_id);
		if (is_same_row(c, one) && is_to_run(one))
			c->is_listed = true;
	}
	while (count-- > 0)
		if (!(c = local_check_of(l, from->id, count))->is_listed)
			local_check_forget(l, c);
}

/* The checks of an instance with a new address begin as critical, so its probes
 * run at once. */
static void
instance_take(struct shared_checks *sc, const struct shared_instance *from,
    struct instant now)
{
	struct local *l = &sc->local;
	struct local_service *s = local_service_find(l, from->id);
	struct duration reap_after = reap_default(from);
	bool has_moved;

	takeover_note_instance(&sc->takeovers, from, now);
	checks_prune(l, from);
	if (from->service == NULL) {
		if (s != NULL)
			local_service_forget(l, s);
		return;
	}
	has_moved = s != NULL &&
		    !slice_equal(s->service.address, from->service->address);
	if (s == NULL ||
	    !type_equal(&node_service_type, &s->service, from->service)) {
		local_restore_service(l, from->service, SLICE(""));
		local_service_assume_synced(l, local_service_find(l, from->id));
	}
	for (size_t i = 0; i < from->checks.count; i++) {
		struct local_check *c;

		if (!is_to_run(&from->checks.items[i]))
			continue;
		c = check_take(l, from, &from->checks.items[i], now);
		reap_default_set(l, c, reap_after, now);
		if (has_moved && check_is_probe(c->kind) && c->run == 0)
			agenda_set(&l->agenda, &c->timer, now);
	}
}

/* A heartbeat may be lost with a server, so each running TTL starts again. That
 * happens once between two heartbeats, or a server that comes and goes would
 * keep a dead instance in traffic. */
static void
ttls_extend(struct shared_checks *sc, struct instant now)
{
	struct local *l = &sc->local;

	for (size_t i = 0; i < l->checks.count; i++) {
		struct local_check *c = (void *)l->checks.rows[i];

		if (c->ttl.has_heartbeat && agenda_has(&c->timer))
			ttl_restart(l, c, now);
		c->ttl.has_heartbeat = false;
	}
}

void
shared_checks_notice_stall(struct shared_checks *sc, struct instant now)
{
	if (agenda_has(&sc->pulse) &&
	    instant_before(instant_add(sc->pulse.due, SHARED_PULSE), now))
		ttls_extend(sc, now);
	if (sc->round != 0)
		agenda_set(&sc->local.agenda, &sc->pulse,
		    instant_add(now, SHARED_PULSE));
}

void
shared_checks_take(struct shared_checks *sc, const struct shared_batch *batch,
    struct instant now)
{
	if (batch->round != sc->round)
		round_begin(sc, batch->round);
	if (batch->has_lost_server)
		ttls_extend(sc, now);
	for (size_t i = 0; sc->round != 0 && i < batch->instances.count; i++) {
		const struct shared_instance *one = &batch->instances.items[i];

		if (one->service == NULL ||
		    slice_equal(one->service->id, one->id))
			instance_take(sc, one, now);
	}
}

/* --- Heartbeats. --- */

struct local_check *
shared_checks_find(
    const struct shared_checks *sc, const struct shared_update *update)
{
	struct local_check *c = local_check_find(&sc->local, update->check_id);

	if (c != NULL && update->create_index != 0 &&
	    update->create_index != c->check.indexes.create_index)
		return (NULL);
	return (c);
}

enum err
shared_checks_heartbeat(struct shared_checks *sc, struct local_check *c,
    enum check_status status, struct slice note, struct instant now,
    struct buf *why)
{
	enum err err =
	    local_update_ttl(&sc->local, c->row.id, status, note, now, why);

	if (err != ERR_OK)
		return (err);
	beat_note(&c->beat, c->type.ttl, now);
	takeover_note_life(&sc->takeovers, c->check.service_id, now);
	return (ERR_OK);
}

/* --- Results. --- */

/* Returns the check whose present run has this result, or NULL. */
static struct local_check *
check_of_result(struct shared_checks *sc, const struct shared_result *r)
{
	struct local_check *c = local_check_find(&sc->local, r->check_id);

	return (c != NULL && c->run == r->run ? c : NULL);
}

bool
shared_checks_ran(
    struct shared_checks *sc, const struct shared_result *r, struct instant now)
{
	struct local_check *c = check_of_result(sc, r);
	struct duration wait;

	if (c == NULL)
		return (false);
	if (r->status != CHECK_CRITICAL || r->has_answer ||
	    r->end == RUN_AGAIN || r->end == RUN_STARVED) {
		c->doubted_since = INSTANT_NEVER;
		local_run_ended(&sc->local, r->check_id, r->run, r->end,
		    r->status, r->output, now);
		if (r->end != RUN_AGAIN && r->end != RUN_STARVED)
			takeover_note_result(
			    &sc->takeovers, &sc->local, c, true, now);
		return (false);
	}
	/* The run goes on, and must not be taken for one that hangs. */
	wait = NANOSECONDS(check_timeout(&c->type).ns + RUN_GRACE.ns);
	agenda_set(&sc->local.agenda, &c->timer, instant_add(now, wait));
	return (true);
}

/* Returns whether a failure counts although nobody has confirmed it. */
static bool
stands_alone(struct local_check *c, const struct shared_opinion *opinion,
    struct instant now)
{
	c->doubted_since = instant_min(c->doubted_since, now);
	return (opinion->is_alone || slice_is(c->check.status, "critical") ||
		!instant_before(
		    now, instant_add(c->doubted_since, SHARED_DOUBT_MAX)));
}

void
shared_checks_confirm(struct shared_checks *sc, const struct shared_result *own,
    const struct shared_opinion *opinion, struct instant now)
{
	struct local_check *c = check_of_result(sc, own);
	struct shared_result r = *own;
	enum check_status status;

	if (c == NULL)
		return;
	if (check_status_parse(opinion->status, &status)) {
		c->doubted_since = INSTANT_NEVER;
		if (status != CHECK_CRITICAL)
			r = (struct shared_result){ .end = RUN_DONE,
				.status = status,
				.output = opinion->output };
	} else if (!stands_alone(c, opinion, now)) {
		local_run_forget(&sc->local, c);
		agenda_set(&sc->local.agenda, &c->timer,
		    instant_add(now, check_interval(&c->type)));
		return;
	}
	local_run_ended(&sc->local, own->check_id, own->run, r.end, r.status,
	    r.output, now);
	takeover_note_result(
	    &sc->takeovers, &sc->local, c, r.status != CHECK_CRITICAL, now);
}

/* --- Removals. --- */

void
shared_checks_review(struct shared_checks *sc, struct instant now)
{
	takeovers_review(&sc->takeovers, &sc->local, now);
	outage_review(&sc->outage, &sc->local, OUTAGE_REVIEW_PAUSE, now);
}

bool
shared_checks_removal(struct shared_checks *sc, struct slice service_id,
    struct instant now, struct shared_report *out)
{
	struct local *l = &sc->local;
	const struct local_service *s = local_service_find(l, service_id);
	bool is_taken =
	    takeover_find_taker(&sc->takeovers, service_id, now).size > 0;

	if (s == NULL)
		return (false);
	outage_review(&sc->outage, l, SHARED_PULSE, now);
	if (!is_taken && outage_holds(&sc->outage, l, service_id, now)) {
		local_reap(l, service_id,
		    SLICE("several machines stopped sending heartbeats at the "
			  "same time, which suggests a network outage"),
		    now);
		return (false);
	}
	*out = (struct shared_report){ .round = sc->round,
		.service_id = service_id,
		.absence = absence_find(l, s, SLICE("")),
		.is_taken = is_taken };
	return (true);
}

/* --- Reports. --- */

bool
shared_checks_report(
    struct shared_checks *sc, struct arena *arena, struct shared_report *out)
{
	const struct table *pending = &sc->local.pending_checks;
	size_t count = 0, size = 0;
	struct health_check *results;

	if (sc->is_reporting || agenda_has(&sc->pause) || pending->count == 0)
		return (false);
	assert(sc->round != 0);
	results = arena_array(arena,
	    pending->count < SHARED_REPORT_MAX ? pending->count
					       : SHARED_REPORT_MAX,
	    sizeof(*results));
	for (; count < pending->count && count < SHARED_REPORT_MAX &&
	       size < SHARED_REPORT_BYTES_MAX;
	    count++) {
		struct local_check *c = (void *)pending->rows[count];

		results[count] = (struct health_check){
			.check_id = arena_copy(arena, c->row.id),
			.status = arena_copy(arena, c->check.status),
			.output = arena_copy(arena, c->check.output),
			.indexes = c->check.indexes,
		};
		size += c->check.output.size;
		c->mark.pushing = c->mark.change;
		agenda_clear(&sc->local.agenda, &c->output_timer);
	}
	*out = (struct shared_report){ .round = sc->round,
		.checks = { results, count } };
	sc->is_reporting = true;
	return (true);
}

void
shared_checks_reported(struct shared_checks *sc,
    const struct shared_report *report, bool is_ok, struct instant now)
{
	assert(sc->is_reporting);
	assert(report->round == sc->round);
	sc->is_reporting = false;
	if (!is_ok)
		agenda_set(&sc->local.agenda, &sc->pause,
		    instant_add(now, SHARED_REPORT_PAUSE));
	for (size_t i = 0; i < report->checks.count; i++) {
		struct local_check *c = local_check_find(
		    &sc->local, report->checks.items[i].check_id);

		if (c == NULL)
			continue;
		if (is_ok && c->mark.pushing == c->mark.change)
			local_check_assume_synced(&sc->local, c);
		c->mark.pushing = 0;
	}
}
