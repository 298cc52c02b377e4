/*
 * Registering checks, their status, and maintenance mode; see local.h.
 *
 * Tests  tests/healthd/local_test.c
 */
#include <assert.h>
#include <string.h>

#include "alias.h"
#include "common/base/xmalloc.h"
#include "common/log/log.h"
#include "common/model/definition_rules.h"
#include "common/model/errors.h"
#include "expose.h"
#include "local.h"

#define LOG_NAME "agent"

/* Aliases of aliases need several rounds. The limit is for aliases of each
 * other, which would never settle. */
#define SETTLE_ROUNDS_MAX 4

enum err
local_check_allowed(const struct local *l, const struct check_type *t,
    enum source source, struct buf *why)
{
	enum check_kind kind = check_kind_of(t);

	if (kind != CHECK_SCRIPT && kind != CHECK_DOCKER)
		return (ERR_OK);
	if (source == SOURCE_API && !l->config.has_remote_scripts)
		return (
		    FAIL(why, ERR_REFUSED, "%s", fault_of_remote_script.text));
	if (source == SOURCE_FILE && !l->config.has_local_scripts)
		return (
		    FAIL(why, ERR_REFUSED, "%s", fault_of_local_script.text));
	return (ERR_OK);
}

/* Set the check's output, without counting it as a change. */
static void
output_set(struct local_check *c, struct slice output)
{
	struct buf copy = {};

	buf_put_slice(&copy, output); /* output may point into the old text */
	buf_deinit(&c->output);
	c->output = copy;
	c->check.output = buf_slice(&c->output);
}

static void
status_set(struct local_check *c, enum check_status status)
{
	c->check.status = slice_of_text(check_status_text(status));
}

static bool
shows(const struct local_check *c, enum check_status status)
{
	return (slice_is(c->check.status, check_status_text(status)));
}

/* The initial status is shown as it was written, until there is a result. */
static void
status_begin(struct local_check *c, struct slice text)
{
	if (text.size == 0)
		status_set(c, CHECK_CRITICAL);
	else
		c->check.status = arena_copy(&c->arena, text);
}

/* NULL stays NULL, because the API shows it as null and not as []. */
static void
tags_copy(
    const struct slice_list *from, struct arena *arena, struct slice_list *to)
{
	*to = (struct slice_list){};
	if (from->items == NULL)
		return;
	to->items = arena_array(arena, from->count, sizeof(struct slice));
	to->count = from->count;
	for (size_t i = 0; i < from->count; i++)
		to->items[i] = arena_copy(arena, from->items[i]);
}

static void
service_take(struct local_check *c, const struct node_service *service,
    struct arena *arena)
{
	c->check.service_name = arena_copy(arena, service->service);
	tags_copy(&service->tags, arena, &c->check.service_tags);
}

static bool
has_name_and_tags(
    const struct health_check *c, const struct node_service *service)
{
	if (c->service_tags.count != service->tags.count)
		return (false);
	for (size_t i = 0; i < service->tags.count; i++)
		if (!slice_equal(
			c->service_tags.items[i], service->tags.items[i]))
			return (false);
	return (slice_equal(c->service_name, service->service));
}

void
local_checks_follow(struct local *l, const struct local_service *s)
{
	struct local_check *c;

	for (size_t i = 0; (c = local_check_of(l, s->row.id, i)) != NULL; i++) {
		if (c->mark.is_deleted ||
		    has_name_and_tags(&c->check, &s->service))
			continue;
		arena_deinit(&c->service_arena);
		arena_init(&c->service_arena);
		service_take(c, &s->service, &c->service_arena);
		local_check_changed(l, c);
	}
}

/* Set the text of a duration. That of 0 is empty, unless it came as "0s". */
static void
duration_show(const struct local *l, struct local_check *c, struct duration d,
    struct slice *shown)
{
	struct buf text = {};

	if (d.ns != 0 || (l->config.shows_zeros && slice_is(*shown, "0s")))
		duration_print(d, &text);
	*shown =
	    text.size > 0 ? arena_copy(&c->arena, buf_slice(&text)) : SLICE("");
	buf_deinit(&text);
}

/* Fill in the fields that depend on the agent and on the service. */
static void
check_fill(const struct local *l, struct local_check *c,
    const struct local_service *s, struct slice token)
{
	c->check.node = arena_copy(&c->arena, l->config.node);
	c->check.type = slice_of_text(check_kind_text(c->kind));
	duration_show(l, c, c->type.interval, &c->check.interval);
	duration_show(l, c, c->type.timeout, &c->check.timeout);
	c->check.exposed_port = 0;
	if (s != NULL)
		service_take(c, &s->service, &c->arena);
	c->token = arena_copy(
	    &c->arena, token.size == 0 && s != NULL ? s->token : token);
}

static bool
is_maintenance(const struct local_check *c)
{
	return (c != NULL && c->kind == CHECK_MAINTENANCE && !c->is_stand_in);
}

/* A check that is registered again keeps its status and output (agent.go,
 * AddCheck). Maintenance mode is always critical, whatever it replaces. */
void
local_check_inherit(const struct local *l, struct local_check *c)
{
	const struct local_check *old = local_check_find(l, c->row.id);

	if (old == NULL || old->is_stand_in || is_maintenance(c))
		return;
	status_begin(c, old->check.status);
	output_set(c, buf_slice(&old->output));
	c->critical_since = old->critical_since;
	c->is_unproven = old->is_unproven;
	c->kept_until = old->kept_until;
	if (c->kind == CHECK_TTL)
		c->ttl = old->ttl;
}

struct local_check *
local_check_new(const struct local *l, const struct check_registration *r,
    const struct local_service *s)
{
	struct local_check *c = xcalloc(1, sizeof(*c));

	assert(s == NULL || slice_equal(s->row.id, r->check.service_id));
	arena_init(&c->arena);
	type_copy(&health_check_type, &r->check, &c->arena, &c->check);
	if (r->type != NULL) {
		type_copy(&check_type_type, r->type, &c->arena, &c->type);
		/* The API accepts ServiceID here, and ignores it. */
		c->type.service_id = (struct slice){};
		c->kind = check_kind_of(&c->type);
		c->deregister_after = check_deregister_after(&c->type);
	} else
		c->kind = CHECK_MAINTENANCE;
	c->row.id = c->check.check_id;
	c->source = r->source;
	c->is_stand_in = r->is_stand_in;
	c->critical_since = c->doubted_since = c->kept_until = INSTANT_NEVER;
	c->taken_since = INSTANT_NEVER;
	c->timer = (struct agenda_entry){ .kind = AGENDA_RUN, .owner = c };
	c->output_timer =
	    (struct agenda_entry){ .kind = AGENDA_OUTPUT, .owner = c };
	c->hold.timer =
	    (struct agenda_entry){ .kind = AGENDA_HOLD, .owner = c };
	check_counts_init(&c->counts, &c->type);
	status_begin(c, r->check.status);
	output_set(c, r->check.output);
	check_fill(l, c, s, r->token);
	if (r->is_typeless)
		c->check.type = SLICE("");
	local_check_inherit(l, c);
	return (c);
}

static void
intervals_warn(const struct local_check *c)
{
	if (check_is_probe(c->kind) &&
	    c->type.interval.ns < CHECK_INTERVAL_MIN.ns)
		log_consul_warn(LOG_NAME, "check has interval below minimum",
		    "check=%.*s minimum_interval=1s", SLICE_ARGS(c->row.id));
	if (c->type.deregister_critical_service_after.ns > 0 &&
	    c->type.deregister_critical_service_after.ns <
		CHECK_DEREGISTER_MIN.ns)
		log_consul_warn(LOG_NAME,
		    "check has deregister interval below minimum",
		    "check=%.*s minimum_interval=1m0s", SLICE_ARGS(c->row.id));
}

/* The first run is after a random part of the interval (docs/consul/config.md
 * 5). */
static void
check_schedule(struct local *l, struct local_check *c, struct instant now)
{
	c->ttl.expires = 0;
	if (c->kind == CHECK_TTL && !shows(c, CHECK_CRITICAL))
		l->has_unsaved_ttls = c->ttl.is_unsaved = true;
	if (c->kind == CHECK_TTL)
		agenda_set(
		    &l->agenda, &c->timer, instant_add(now, c->type.ttl));
	else if (check_is_probe(c->kind))
		agenda_set(&l->agenda, &c->timer,
		    instant_add(
			now, local_random(l, check_interval(&c->type))));
	if (c->deregister_after.ns > 0 && !agenda_has(&l->reap_timer))
		agenda_set(&l->agenda, &l->reap_timer,
		    instant_add(now, CHECK_REAP_INTERVAL));
}

/* Whether the check does the same as before, and so can keep its timer. */
static bool
is_same_work(const struct local_check *a, const struct local_check *b)
{
	return (a->kind == b->kind &&
		type_equal(&check_type_type, &a->type, &b->type));
}

static void
timer_move(struct local *l, struct agenda_entry *from, struct agenda_entry *to)
{
	struct instant due = from->due;

	if (!agenda_has(from))
		return;
	agenda_clear(&l->agenda, from);
	agenda_set(&l->agenda, to, due);
}

/* Move timers, counters and the current run to the new row. */
static void
schedule_move(struct local *l, struct local_check *from, struct local_check *to)
{
	assert(from->kind == to->kind);
	assert(to->run == 0);
	timer_move(l, &from->timer, &to->timer);
	timer_move(l, &from->output_timer, &to->output_timer);
	to->counts = from->counts;
	to->critical_since = from->critical_since;
	to->last_note = from->last_note;
	from->last_note = (struct buf){};
	to->run = from->run;
	to->run_began = from->run_began;
	to->stage = from->stage;
	from->run = 0;
}

/* A new registration does not end a hold, or forgive the falls. */
static void
hold_move(struct local *l, const struct hold *from, struct local_check *to)
{
	to->hold.damping = from->damping;
	if (agenda_has(&from->timer))
		local_withhold(l, to, from->status, buf_slice(&from->output));
}

void
local_check_insert(struct local *l, struct local_check *c, bool keeps_schedule,
    struct instant now)
{
	struct local_check *old =
	    (struct local_check *)table_find(&l->checks, c->row.id);
	bool is_same =
	    old != NULL && !old->mark.is_deleted && is_same_work(old, c);
	bool keeps = keeps_schedule && is_same;

	assert(c->mark.change == 0); /* it is in no table yet */
	c->has_had_output = is_same && old->has_had_output;
	c->is_starved = is_same && old->is_starved;
	if (is_same && old->last_result.exists)
		local_note_result(l, c, old->last_result.status,
		    buf_slice(&old->last_result.output), old->last_result.at);
	if (is_same && old->denial.size > 0)
		buf_put_slice(&c->denial, buf_slice(&old->denial));
	if (keeps)
		schedule_move(l, old, c);
	if (old != NULL && !old->mark.is_deleted && old->kind == c->kind)
		hold_move(l, &old->hold, c);
	if (old != NULL && old->source != SOURCE_FILE &&
	    c->source == SOURCE_FILE && !c->is_stand_in)
		local_effect(l, EFFECT_DROP_CHECK, old->row.id, 0);
	if (old != NULL) {
		c->check.exposed_port = old->check.exposed_port;
		local_check_forget(l, old);
	}
	local_check_link(l, c);
	l->has_stale_exposures = true;
	if (!keeps) {
		intervals_warn(c);
		check_schedule(l, c, now);
	}
	l->has_stale_aliases = true;
}

void
local_put_check(
    struct local *l, const struct check_registration *r, struct instant now)
{
	const struct local_service *s =
	    local_service_find(l, r->check.service_id);

	local_check_insert(l, local_check_new(l, r, s), r->keeps_schedule, now);
}

void
local_deregister_check(struct local *l, struct slice id)
{
	struct local_check *c = local_check_find(l, id);

	log_consul_debug(
	    LOG_NAME, "removed check", "check=%.*s", SLICE_ARGS(id));
	if (c == NULL)
		return;
	agenda_clear(&l->agenda, &c->timer);
	agenda_clear(&l->agenda, &c->output_timer);
	agenda_clear(&l->agenda, &c->hold.timer);
	local_run_cancel(l, c);
	if (c->source != SOURCE_FILE)
		local_effect(l, EFFECT_DROP_CHECK, c->row.id, 0);
	if (c->kind == CHECK_TTL)
		local_effect(l, EFFECT_DROP_STATE, c->row.id, 0);
	c->mark.is_deleted = true;
	local_check_changed(l, c);
	l->has_stale_exposures |= c->check.exposed_port != 0;
	l->has_stale_aliases = true;
}

/* Output that changes without the status is pushed later, once for many changes
 * (docs/consul/semantics.md 8). Returns true in that case. */
static bool
output_defer(struct local *l, struct local_check *c, enum check_status status,
    struct instant now)
{
	struct duration span = l->config.update_interval;

	if (span.ns <= 0 || !shows(c, status))
		return (false);
	if (!agenda_has(&c->output_timer))
		agenda_set(&l->agenda, &c->output_timer,
		    instant_add(instant_add(now, NANOSECONDS(span.ns / 2)),
			local_random(l, span)));
	return (true);
}

void
local_note_result(const struct local *l, struct local_check *c,
    enum check_status status, struct slice output, struct instant at)
{
	buf_deinit(&c->last_result.output);
	c->last_result = (struct last_result){ true, at, status };
	if (status != CHECK_PASSING && !l->config.discards_output)
		buf_put_slice(&c->last_result.output, output);
}

void
local_withhold(struct local *l, struct local_check *c, enum check_status status,
    struct slice output)
{
	struct buf copy = {};

	assert(!c->mark.is_deleted);
	buf_put_slice(&copy, output); /* output may point into the old text */
	buf_deinit(&c->hold.output);
	c->hold.output = copy;
	c->hold.status = status;
	agenda_set(&l->agenda, &c->hold.timer, c->hold.damping.until);
}

/* The output tells of the hold, so that `why` knows of it at every agent. */
static void
hold_show(struct local *l, struct local_check *c)
{
	struct slice cause = buf_slice(&c->hold.output);
	int64_t until_ns = c->hold.damping.until.ns + l->wall_lead.ns;
	struct buf text = {};

	assert(agenda_has(&c->hold.timer));
	assert(c->hold.timer.due.ns == c->hold.damping.until.ns);
	log_warn(LOG_NAME,
	    "Check is flapping, so it is kept critical until it is stable",
	    "check=%.*s", SLICE_ARGS(c->row.id));
	buf_put_text(&text, HELD_CRITICAL);
	wall_print((struct wall){ until_ns / SECONDS(1).ns + 1, 0 }, 0, &text);
	buf_put_text(&text, ", because the check is flapping");
	if (cause.size > 0)
		buf_put_text(&text, ". It failed with: ");
	buf_put_slice(&text, cause);
	output_set(c, buf_slice(&text));
	status_set(c, CHECK_CRITICAL);
	local_check_changed(l, c);
	l->has_stale_aliases = true;
	buf_deinit(&text);
}

/* Count a change of status, and begin or end a hold. Returns true if the check
 * is held. An alias is not, because it shows checks that are damped already. */
static bool
damp(struct local *l, struct local_check *c, enum check_status status,
    struct slice output, struct instant now)
{
	struct damping *d = &c->hold.damping;
	bool was_held = agenda_has(&c->hold.timer);

	if (c->kind == CHECK_ALIAS)
		return (false);
	if (status == CHECK_CRITICAL && !shows(c, CHECK_CRITICAL))
		damping_fall(d, l->config.hold_max, now);
	if (damping_holds(d, l->config.hold_max, now)) {
		local_withhold(l, c, status, output);
		if (!was_held)
			hold_show(l, c);
		return (true);
	}
	/* The output that replaces the text of a hold is pushed at once. */
	if (d->until.ns != 0)
		c->has_had_output = false;
	d->until = (struct instant){};
	agenda_clear(&l->agenda, &c->hold.timer);
	if (status != CHECK_CRITICAL && shows(c, CHECK_CRITICAL))
		damping_rise(d, now);
	return (false);
}

void
local_set_status(struct local *l, struct local_check *c,
    enum check_status status, struct slice output, struct instant now)
{
	bool is_first;

	assert(!c->mark.is_deleted);
	if (l->config.discards_output)
		output = (struct slice){};
	if (status != CHECK_CRITICAL)
		c->critical_since = INSTANT_NEVER;
	else if (c->critical_since.ns == INSTANT_NEVER.ns)
		c->critical_since = now;
	if (damp(l, c, status, output, now))
		return;
	is_first = !c->has_had_output;
	c->has_had_output |= output.size > 0;
	if (shows(c, status) && slice_equal(c->check.output, output))
		return;
	l->has_stale_aliases = true;
	output_set(c, output);
	/* Consul defers the first output too. A check begins as critical, so
	 * one that fails from the start shows no cause there for minutes. */
	if (!is_first && output_defer(l, c, status, now))
		return;
	status_set(c, status);
	local_check_changed(l, c);
}

void
local_restore_status(struct local *l, struct local_check *c,
    enum check_status status, struct slice output, struct instant now)
{
	bool has_had_output = c->has_had_output;

	local_set_status(l, c, status, output, now);
	c->has_had_output = has_had_output;
}

static void
held_take(struct local *l, struct local_check *c, struct instant now)
{
	bool is_over = !instant_before(now, c->ttl.held_due);

	assert(c->kind == CHECK_TTL);
	local_restore_status(l, c,
	    is_over ? CHECK_CRITICAL : c->ttl.held_status,
	    c->ttl.expires != 0 && !is_over ? buf_slice(&c->last_note)
					    : c->check.output,
	    now);
	agenda_set(&l->agenda, &c->timer, c->ttl.held_due);
	c->ttl.is_held = false;
}

void
local_resume(struct local *l, struct instant now)
{
	for (size_t i = 0; i < l->checks.count; i++) {
		struct local_check *c = (struct local_check *)l->checks.rows[i];

		c->is_unproven = check_is_probe(c->kind);
		if (c->ttl.is_held && !c->mark.is_deleted)
			held_take(l, c, now);
		if (c->ttl.is_prolonged && !c->mark.is_deleted)
			agenda_set(&l->agenda, &c->timer, c->ttl.held_due);
		c->ttl.is_prolonged = false;
	}
}

static void
note_keep(
    struct local *l, struct local_check *c, struct slice note, struct buf *cut)
{
	check_cut_note(
	    note, check_output_max(&c->type, l->config.output_max), cut);
	buf_reset(&c->last_note);
	buf_put_slice(&c->last_note, buf_slice(cut));
}

enum err
local_update_ttl(struct local *l, struct slice id, enum check_status status,
    struct slice note, struct instant now, struct buf *why)
{
	struct local_check *c = local_check_find(l, id);
	struct buf cut = {};

	if (c == NULL || c->kind != CHECK_TTL) {
		buf_put_text(why, "CheckID ");
		buf_put_quoted(why, id);
		return (
		    FAIL(why, ERR_REFUSED, " does not have associated TTL"));
	}
	log_consul_debug(LOG_NAME, "Check status updated",
	    "check=%.*s status=%s", SLICE_ARGS(id), check_status_text(status));
	c->ttl = (struct ttl_memory){ .has_heartbeat = true };
	note_keep(l, c, note, &cut);
	local_note_result(l, c, status, buf_slice(&cut), now);
	local_set_status(l, c, status, buf_slice(&cut), now);
	buf_deinit(&cut);
	agenda_set(&l->agenda, &c->timer, instant_add(now, c->type.ttl));
	return (ERR_OK);
}

void
local_restore_ttl(struct local *l, struct slice id, enum check_status status,
    struct slice output, struct duration left, struct instant now)
{
	struct local_check *c = local_check_find(l, id);
	struct duration ttl;

	if (c == NULL || c->kind != CHECK_TTL)
		return;
	ttl = left.ns < c->type.ttl.ns ? left : c->type.ttl;
	c->ttl = (struct ttl_memory){ .has_heartbeat = true };
	status_set(c, status);
	output_set(c, output);
	buf_reset(&c->last_note);
	buf_put_slice(&c->last_note, output);
	agenda_set(&l->agenda, &c->timer, instant_add(now, ttl));
	local_check_changed(l, c);
	l->has_stale_aliases = true;
}

void
local_note_heartbeat(
    struct local *l, struct slice id, struct slice note, int64_t expires)
{
	struct local_check *c = local_check_find(l, id);

	if (c == NULL || c->kind != CHECK_TTL)
		return;
	c->ttl.has_heartbeat = true;
	c->ttl.expires = expires;
	buf_reset(&c->last_note);
	buf_put_slice(&c->last_note, note);
}

void
local_prolong_ttls(struct local *l, struct instant now)
{
	for (size_t i = 0; i < l->checks.count; i++) {
		struct local_check *c = (struct local_check *)l->checks.rows[i];

		if (c->ttl.expires == 0 || c->ttl.is_held || c->mark.is_deleted)
			continue;
		c->ttl.is_prolonged = true;
		c->ttl.held_due = c->timer.due;
		agenda_set(
		    &l->agenda, &c->timer, instant_add(now, c->type.ttl));
		l->has_unsaved_ttls = l->has_held_ttls = true;
	}
}

bool
local_hold_ttl(struct local *l, struct slice id, enum check_status status,
    struct duration left, struct instant now)
{
	struct local_check *c = local_check_find(l, id);

	if (c == NULL || c->kind != CHECK_TTL ||
	    (status == CHECK_CRITICAL && shows(c, CHECK_CRITICAL)))
		return (false);
	/* The file stays right, unless the TTL has become shorter. */
	c->ttl = (struct ttl_memory){ .is_unsaved = left.ns > c->type.ttl.ns,
		.is_held = true,
		.held_status = status,
		.held_due = instant_add(
		    now, left.ns < c->type.ttl.ns ? left : c->type.ttl) };
	l->has_unsaved_ttls = l->has_held_ttls = true;
	return (true);
}

static struct slice
maintenance_id_of(struct slice service_id, struct arena *arena)
{
	if (service_id.size == 0)
		return (SLICE(NODE_MAINTENANCE_ID));
	return (arena_printf(
	    arena, SERVICE_MAINTENANCE_PREFIX "%.*s", SLICE_ARGS(service_id)));
}

struct slice
local_maintenance_id(const struct local_service *s, struct arena *arena)
{
	return (maintenance_id_of(s != NULL ? s->row.id : SLICE(""), arena));
}

struct check_registration
local_maintenance_check(
    struct slice service_id, struct slice reason, struct arena *arena)
{
	struct check_registration r = { .source = SOURCE_AGENT };
	bool is_of_node = service_id.size == 0;

	r.check.check_id = maintenance_id_of(service_id, arena);
	r.check.name = is_of_node ? SLICE("Node Maintenance Mode")
				  : SLICE("Service Maintenance Mode");
	r.check.notes = reason.size > 0
			    ? reason
			    : arena_printf(arena,
				  "Maintenance mode is enabled for this %s, "
				  "but no reason was "
				  "provided. This is a default message.",
				  is_of_node ? "node" : "service");
	r.check.service_id = service_id;
	return (r);
}

void
local_maintenance(struct local *l, const struct local_service *s,
    bool is_enabled, struct slice reason, struct slice token,
    struct instant now)
{
	struct arena arena = {};
	struct check_registration r = local_maintenance_check(
	    s != NULL ? s->row.id : SLICE(""), reason, &arena);
	const struct local_check *old;

	r.token = token;
	old = local_check_find(l, r.check.check_id);
	if (is_enabled ? !is_maintenance(old) : old != NULL) {
		if (is_enabled && old != NULL && old->kind == CHECK_TTL)
			local_effect(l, EFFECT_DROP_STATE, old->row.id, 0);
		if (is_enabled)
			local_put_check(l, &r, now);
		else
			local_deregister_check(l, r.check.check_id);
		log_consul_info(LOG_NAME,
		    s == NULL ? (is_enabled ? "Node entered maintenance mode"
					    : "Node left maintenance mode")
			      : (is_enabled ? "Service entered maintenance mode"
					    : "Service left maintenance mode"),
		    s == NULL ? "%.*s" : "service=%.*s",
		    SLICE_ARGS(r.check.service_id));
	}
	arena_deinit(&arena);
}

static void
aliases_refresh(struct local *l, struct instant now)
{
	struct buf text = {};

	l->has_stale_aliases = false; /* set again if an alias changes */
	for (size_t i = 0; i < l->aliases.count; i++) {
		struct local_check *c = (void *)l->aliases.rows[i];
		enum check_status status;

		if (c->mark.is_deleted || !alias_is_local(l, c))
			continue;
		buf_reset(&text);
		status = alias_of_local(l, c, &text);
		local_set_status(l, c, status, buf_slice(&text), now);
	}
	buf_deinit(&text);
}

void
local_settle(struct local *l, struct instant now)
{
	for (int i = 0; i < SETTLE_ROUNDS_MAX && l->has_stale_aliases; i++)
		aliases_refresh(l, now);
	l->has_stale_aliases = false;
	expose_refresh(l);
}
