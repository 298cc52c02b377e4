/*
 * Turns the lines of the change log into the events of a timeline; see why.h.
 * httpd/ui/timeline.js has the same rules.
 *
 * Tests  tests/system/status/happened_test.py
 */
#include "common/model/forwarded_for.h"
#include "common/model/instance_health.h"
#include "common/model/maintenance_id.h"
#include "common/model/traffic_mark_types.h"
#include "why.h"

struct slice
event_text(const struct json *object, const char *key)
{
	const struct json *value =
	    object != nullptr ? json_get(object, key) : nullptr;

	return (value != nullptr && value->kind == JSON_STRING ? value->text
							       : SLICE(""));
}

const struct json *
event_object(const struct json *line, const char *key)
{
	const struct json *value = json_get(line, key);

	return (
	    value != nullptr && value->kind == JSON_OBJECT ? value : nullptr);
}

struct slice
event_time(struct arena *arena, const struct json *line, const char *key)
{
	struct slice time = event_text(line, key);
	size_t dot = slice_find(time, '.', 0);

	if (dot == SIZE_MAX)
		return (arena_copy(arena, time));
	return (
	    arena_printf(arena, "%.*sZ", SLICE_ARGS(slice_head(time, dot))));
}

struct slice
event_writer(struct arena *arena, const struct json *line)
{
	struct slice address = event_text(line, "Address");
	struct slice token = slice_or(
	    event_text(line, "TokenName"), event_text(line, "Accessor"));
	struct buf text = {};

	if (token.size > 0)
		buf_printf(&text, "by the token %.*s", SLICE_ARGS(token));
	if (address.size > 0)
		buf_printf(&text, "%sfrom %.*s", token.size > 0 ? " " : "",
		    SLICE_ARGS(forwarded_for_join(
			address, event_text(line, "ClaimedAddress"), arena)));
	return (arena_take(arena, &text));
}

/* --- The kinds of events. Each sets none if the line is not worth telling. --- */

static void
event_set(struct happening *e, const char *event, const char *text)
{
	e->event = slice_of_text(event);
	e->text = slice_of_text(text);
}

static void
service_tell(
    struct happening *e, const struct json *old, const struct json *new)
{
	if (old == nullptr)
		event_set(e, EVENT_REGISTERED, "registered");
	else if (new == nullptr)
		event_set(e, EVENT_DEREGISTERED, "deregistered");
	else
		event_set(e, EVENT_CHANGED, "registered again, with changes");
}

/* The reason of a maintenance is in the notes of its check. */
static void
maintenance_tell(
    struct happening *e, const struct json *old, const struct json *new)
{
	bool is_mark = traffic_mark_is_check(e->check_id);
	bool is_of_node = slice_is(e->check_id, NODE_MAINTENANCE_ID);

	e->output = event_text(new, "Notes");
	if (old == nullptr)
		event_set(e, EVENT_OUT_OF_TRAFFIC,
		    is_mark	 ? "taken out of traffic"
		    : is_of_node ? "the node's maintenance began"
				 : "maintenance began");
	else if (new == nullptr)
		event_set(e, EVENT_IN_TRAFFIC,
		    is_mark	 ? "put back into traffic"
		    : is_of_node ? "the node's maintenance ended"
				 : "maintenance ended");
}

/* A new check is critical without any output until it has run. */
static void
check_tell(struct arena *arena, struct happening *e, const struct json *old,
    const struct json *new)
{
	struct slice status = event_text(new, "Status");
	enum instance_health now =
	    instance_health_of_check(e->check_id, status);
	enum instance_health before =
	    old != nullptr ? instance_health_of_check(
				 e->check_id, event_text(old, "Status"))
			   : INSTANCE_PASSING;

	if (now != INSTANCE_PASSING)
		e->output = event_text(new, "Output");
	if (now == before || (old == nullptr && e->output.size == 0))
		return;
	e->event = now > before ? SLICE(EVENT_CHECK_FAILED)
				: SLICE(EVENT_CHECK_RECOVERED);
	e->text = arena_printf(arena, "%s \"%.*s\" became %.*s",
	    event_text(new, "ServiceID").size > 0 ? "check"
						  : "the node's check",
	    SLICE_ARGS(e->check_id), SLICE_ARGS(status));
}

/* --- The list. --- */

static bool
is_of_same_instance(const struct happening *a, const struct happening *b)
{
	return (slice_equal(a->node, b->node) &&
		slice_equal(a->service_id, b->service_id));
}

static bool
is_cause_of(const struct happening *a, const struct happening *b)
{
	return (((slice_is(a->event, EVENT_DEREGISTERED) &&
		     slice_is(b->event, EVENT_IN_TRAFFIC)) ||
		    (slice_is(a->event, EVENT_REGISTERED) &&
			slice_is(b->event, EVENT_OUT_OF_TRAFFIC))) &&
		is_of_same_instance(a, b));
}

/* The checks that show maintenance come and go with their instance, in any order.
 * Its writer has then neither taken it out of traffic nor put it back. */
static void
event_append(struct arena *arena, struct facts *f, struct happening e)
{
	for (size_t i = f->event_count;
	    i-- > 0 && f->events[i].index == e.index;) {
		if (is_cause_of(&f->events[i], &e))
			return;
		if (is_cause_of(&e, &f->events[i]))
			memmove(&f->events[i], &f->events[i + 1],
			    (--f->event_count - i) * sizeof(e));
	}
	f->events = array_grow(arena, f->events, f->event_count, sizeof(e));
	f->events[f->event_count++] = e;
}

/* Add an event that has its kind, with the rest from its line. */
static void
event_add(struct arena *arena, struct facts *f, const struct json *line,
    struct happening e)
{
	const struct json *index = json_get(line, "Index");

	if (e.event.size == 0 || index == nullptr)
		return;
	e.index = strtoull(arena_text(arena, index->text), nullptr, 10);
	e.time = event_time(arena, line, "Time");
	e.node = arena_copy(arena, event_text(line, "Node"));
	e.service_id = arena_copy(arena, event_text(line, "ServiceID"));
	e.check_id = arena_copy(arena, e.check_id);
	e.output = arena_copy(arena, e.output);
	/* The writer of a check's result is only the agent that runs it. */
	if (!slice_starts_with(e.event, SLICE("check-")))
		e.writer = event_writer(arena, line);
	event_append(arena, f, e);
}

/* Returns whether the check's last event since the registration has this output. */
static bool
is_told(const struct facts *f, const struct happening *e)
{
	for (size_t i = f->event_count; i-- > 0;) {
		const struct happening *last = &f->events[i];

		if (!is_of_same_instance(last, e))
			continue;
		if (slice_is(last->event, EVENT_REGISTERED))
			return (false);
		if (slice_equal(last->check_id, e->check_id))
			return (slice_equal(last->output, e->output));
	}
	return (false);
}

/* Tell the last output of a failure that ends. A check that never passed has no
 * other event. Asking for the changes of output would shorten the timeline, since
 * the servers keep fewer of those. */
static void
last_output_add(struct arena *arena, struct facts *f, const struct json *line)
{
	const struct json *old = event_object(line, "Old");
	struct slice status = event_text(old, "Status");
	struct happening e = { .event = SLICE(EVENT_CHECK_OUTPUT),
		.node = event_text(line, "Node"),
		.service_id = event_text(old, "ServiceID"),
		.check_id = event_text(line, "CheckID"),
		.output = event_text(old, "Output") };

	if (e.service_id.size == 0 || e.output.size == 0 ||
	    slice_is(status, "passing") ||
	    slice_equal(
		status, event_text(event_object(line, "New"), "Status")) ||
	    is_told(f, &e))
		return;
	e.text = arena_printf(arena, "check \"%.*s\" was %.*s until then",
	    SLICE_ARGS(e.check_id), SLICE_ARGS(status));
	event_add(arena, f, line, e);
}

void
why_add_event(struct arena *arena, struct facts *f, const struct json *line)
{
	const struct json *old = event_object(line, "Old");
	const struct json *new = event_object(line, "New");
	struct happening e = { .check_id = event_text(line, "CheckID") };

	if (slice_is(event_text(line, "Kind"), "service")) {
		service_tell(&e, old, new);
	} else if (instance_check_is_maintenance(e.check_id)) {
		maintenance_tell(&e, old, new);
	} else if (e.check_id.size > 0) {
		last_output_add(arena, f, line);
		if (new != nullptr)
			check_tell(arena, &e, old, new);
	}
	event_add(arena, f, line, e);
}
