/*
 * Reads in the change log since when checks, tags and addresses are as they
 * are, and what has happened in the last hour; see why.h.
 *
 * Source  docs/use/changes.md
 */
#include "proconsul/lib/doc.h"
#include "why.h"

#define SERVICES_MAX 16 /* names of proxies and gateways that are followed */
#define WAIT_MS	     100

constexpr int64_t TIMELINE_S = 60 * 60;

/* A moment, and its place in the stream. */
struct entry {
	struct moment moment;
	size_t number;
};

struct past {
	struct run *run;     /* lent */
	struct facts *facts; /* lent */
	struct buf received;
	struct arena line;  /* of one line */
	struct slice begun; /* the time at which the timeline begins */
	struct entry *entries;
	size_t count;
	bool is_over;
};

/* --- Lines. --- */

static void
moment_add(struct past *p, const struct json *line, struct slice aspect)
{
	struct arena *arena = &p->run->arena;
	struct slice key = facts_key(arena, event_text(line, "Node"),
	    event_text(line, "ServiceID"), aspect, event_text(line, "CheckID"));

	p->entries =
	    array_grow(arena, p->entries, p->count, sizeof(*p->entries));
	p->entries[p->count] =
	    (struct entry){ { key, event_time(arena, line, "Time") },
		    p->count };
	p->count++;
}

static bool
has_same_tags(const struct json *old, const struct json *new)
{
	const struct json *a = doc_first(json_get(old, "Tags"));
	const struct json *b = doc_first(json_get(new, "Tags"));

	while (a != NULL && b != NULL && slice_equal(a->text, b->text)) {
		a = a->next;
		b = b->next;
	}
	return (a == NULL && b == NULL);
}

static bool
differs(const struct json *old, const struct json *new, const char *key)
{
	return (!slice_equal(event_text(old, key), event_text(new, key)));
}

/* Take `ready`, or a line which says that the past cannot be told. */
static void
end_take(struct past *p, const struct json *line)
{
	struct arena *arena = &p->run->arena;
	struct slice since = event_time(arena, line, "Since");

	p->is_over = true;
	if (!slice_is(event_text(line, "Kind"), "ready"))
		p->facts->timeline_gap =
		    arena_printf(arena, "Events may be missing: %.*s",
			SLICE_ARGS(event_text(line, "Reason")));
	else if (slice_compare(since, p->begun) > 0)
		p->facts->timeline_gap = arena_printf(arena,
		    "The change log has nothing from before %.*s.",
		    SLICE_ARGS(since));
}

static void
line_take(struct past *p, const struct json *line)
{
	const struct json *old = event_object(line, "Old");
	const struct json *new = event_object(line, "New");
	struct slice kind = event_text(line, "Kind");
	struct arena *arena = &p->run->arena;

	if (json_get(line, "Action") == NULL) {
		end_take(p, line);
		return;
	}
	if (slice_compare(event_time(&p->line, line, "Time"), p->begun) >= 0)
		why_add_event(arena, p->facts, line);
	if (slice_is(kind, "check")) {
		if (new != NULL && differs(old, new, "Status"))
			moment_add(p, line, event_text(new, "Status"));
	} else if (new == NULL) {
		p->facts->removal = (struct removal){
			.node = arena_copy(arena, event_text(line, "Node")),
			.service_id =
			    arena_copy(arena, event_text(line, "ServiceID")),
			.time = event_time(arena, line, "Time"),
			.writer = event_writer(arena, line),
		};
	} else if (slice_is(kind, "service")) {
		if (old == NULL || !has_same_tags(old, new))
			moment_add(p, line, SLICE("tags"));
		if (differs(old, new, "Address"))
			moment_add(p, line, SLICE("address"));
	}
}

static void
on_data(void *arg, struct slice bytes)
{
	struct past *p = arg;
	size_t from = 0, end;
	char why[JSON_WHY_MAX];
	struct json *line;

	buf_put_slice(&p->received, bytes);
	bytes = buf_slice(&p->received);
	while (
	    !p->is_over && (end = slice_find(bytes, '\n', from)) != SIZE_MAX) {
		arena_reset(&p->line);
		if (json_parse(slice(bytes.data + from, end - from), &p->line,
			&line, NULL, why) == ERR_OK &&
		    line->kind == JSON_OBJECT)
			line_take(p, line);
		from = end + 1;
	}
	buf_drop_front(&p->received, from);
}

/* --- The stream. --- */

/* Returns false if the name has no past to ask for. */
static bool
request_fill(struct run *run, const struct facts *f, struct request *request)
{
	struct slice_list names = {};

	why_request(run, f, request, "/v1/changes", SLICE(""));
	request_param(request, "past", "");
	request_param(request, "writers", "");
	if (f->question.kind == QUESTION_NODE) {
		request_param(request, "kind", "node");
		request_param(
		    request, "node", arena_text(&run->arena, f->question.name));
		return (f->row_count == 0);
	}
	if (f->service.size == 0)
		return (false);
	if (!facts_are_of_mesh(f))
		names_add(&names, &run->arena, f->service);
	for (size_t i = 0; i < f->row_count; i++)
		names_add(&names, &run->arena, f->rows[i].service->service);
	if (names.count == 0)
		return (false);
	slices_sort_unique(names.items, &names.count);
	for (size_t i = 0; i < names.count && i < SERVICES_MAX; i++)
		request_param(request, "service",
		    arena_text(&run->arena, names.items[i]));
	return (true);
}

/* Returns false, and sets run->why, unless the stream has told all its past. */
static bool
stream_read(struct past *p, const struct request *request)
{
	struct instant end = instant_add(instant_now(), WHY_PATIENCE);
	struct run *run = p->run;
	struct call *call = client_start(run->client, request, on_data, p);
	struct response response;

	while (!p->is_over && !call_is_done(call) &&
	       instant_before(instant_now(), end))
		client_wait(run->client, -1, WAIT_MS);
	if (p->is_over || !call_is_done(call)) {
		call_cancel(call);
		return (
		    p->is_over || run_explain(run, "the request timed out"));
	}
	if (call_finish(call, &run->arena, &response, &run->why) != ERR_OK)
		return (false);
	if (response.status == 404 || response.status == 501)
		return (run_explain(run, "the agent or the servers run Consul, "
					 "which keeps no change log"));
	response_why(&response, &run->why);
	return (false);
}

static int
entry_compare(const void *left, const void *right)
{
	const struct entry *a = left, *b = right;
	int order = slice_compare(a->moment.key, b->moment.key);

	return (order != 0 ? order : a->number < b->number ? -1 : 1);
}

/* Keep the last moment of each key. */
static void
moments_keep(struct past *p)
{
	struct facts *f = p->facts;

	if (p->count == 0)
		return;
	qsort(p->entries, p->count, sizeof(*p->entries), entry_compare);
	f->moments = arena_array(&p->run->arena, p->count, sizeof(*f->moments));
	for (size_t i = 0; i < p->count; i++)
		if (i + 1 == p->count || !slice_equal(p->entries[i].moment.key,
					     p->entries[i + 1].moment.key))
			f->moments[f->moment_count++] = p->entries[i].moment;
}

/* Without a problem to date, only the timeline lacks something. */
static void
failure_note(struct run *run, struct facts *f, bool has_problems)
{
	f->removal = (struct removal){};
	f->event_count = 0;
	if (has_problems) {
		why_note(run, f,
		    "Could not read the change log, which shows when each "
		    "problem began");
		return;
	}
	f->timeline_gap = arena_printf(&run->arena,
	    "Could not read the change log: %s", buf_text(&run->why));
	buf_reset(&run->why);
}

void
why_get_past(struct run *run, struct facts *f, bool has_problems)
{
	struct past p = { .run = run,
		.facts = f,
		.begun = facts_time_ago(f, TIMELINE_S, &run->arena) };
	struct request request;

	if (f->lookup != LOOKUP_DONE || !request_fill(run, f, &request))
		return;
	if (stream_read(&p, &request)) {
		moments_keep(&p);
	} else {
		failure_note(run, f, has_problems);
	}
	buf_deinit(&p.received);
	arena_deinit(&p.line);
}
