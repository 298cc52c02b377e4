/*
 * /v1/changes: reads the parameters of a stream. catalogd checks the selectors
 * and the filter, and streams.c answers.
 *
 * Tests  tests/system/kv/stream_test.py
 */
#include <ctype.h>
#include <string.h>

#include "api.h"
#include "httpd/changes/changes_block.h"
#include "httpd/changes/streams.h"
#include "httpd/httpd.h"

/* Sorted, so that streams are shared whatever the order of their parameters. */
static struct slice_list
selectors_of(const struct request *r, const char *name)
{
	struct slice_list all = query_all(&r->query, name, r->arena);

	if (all.count > 0)
		slices_sort_unique(all.items, &all.count);
	return (all);
}

/* Read ?name, ?name=true or ?name=false. Returns false if it has answered 400.
 */
static bool
flag_take(struct request *r, const char *name, bool *out)
{
	struct slice value = query_get(&r->query, name);

	*out = query_has(&r->query, name);
	if (value.size == 0 || query_bool(value, out))
		return (true);
	request_text(r, 400,
	    CHANGES_INVALID "%s must be true or false, not \"%.*s\"", name,
	    SLICE_ARGS(value));
	return (false);
}

/* Read ?past or ?past=N. Returns false if it has answered 400. */
static bool
past_take(struct request *r, struct changes_request *q)
{
	struct slice count = query_get(&r->query, "past");
	const char *why = "cannot be combined with the initial parameter";

	if (!query_has(&r->query, "past"))
		return (true);
	q->past = UINT64_MAX;
	if (!q->initial &&
	    (count.size == 0 || query_u64(count, &q->past, &why)))
		return (true);
	request_text(r, 400, CHANGES_INVALID "past \"%.*s\": %s",
	    SLICE_ARGS(count), why);
	return (false);
}

/* Read the history: from the end of an event's id, which is cut to its index,
 * or else from ?history. Returns false if it has answered 400. */
static bool
history_take(struct request *r, struct slice *id, struct changes_request *q)
{
	size_t mark = slice_find(*id, CHANGE_ID_MARK, 0);
	bool is_valid;

	q->history = query_get(&r->query, "history");
	if (mark != SIZE_MAX) {
		q->history = slice_tail(*id, mark + 1);
		id->size = mark;
	}
	is_valid = q->history.size <= CHANGES_HISTORY_BYTES_MAX;
	for (size_t i = 0; is_valid && i < q->history.size; i++)
		is_valid = isxdigit(q->history.data[i]) != 0;
	if (is_valid && (q->has_index || q->history.size == 0))
		return (true);
	request_text(r, 400, CHANGES_INVALID "history \"%.*s\": %s",
	    SLICE_ARGS(q->history),
	    is_valid ? "the history parameter requires the index parameter"
		     : "the history parameter must be a History value that "
		       "/v1/changes has returned");
	return (false);
}

/* Read where the stream begins. The header wins, because a browser that resumes
 * repeats its first URL. Returns false if it has answered 400. */
static bool
start_take(struct request *r, struct changes_request *q)
{
	bool is_header = r->head->last_event_id.size > 0;
	struct slice index =
	    is_header ? r->head->last_event_id : query_get(&r->query, "index");
	const char *why;

	if (!flag_take(r, "initial", &q->initial) || !past_take(r, q))
		return (false);
	q->has_index = index.size > 0;
	if (!history_take(r, &index, q))
		return (false);
	if (q->has_index && !query_u64(index, &q->index, &why)) {
		request_text(r, 400, CHANGES_INVALID "%s \"%.*s\": %s",
		    is_header ? "Last-Event-ID" : "index", SLICE_ARGS(index),
		    why);
		return (false);
	}
	if (q->has_index) {
		q->initial = false;
		q->past = 0;
	}
	return (true);
}

void
api_changes(struct request *r)
{
	struct changes_request q = {
		.datacenter = request_datacenter(r),
		.services = selectors_of(r, "service"),
		.nodes = selectors_of(r, "node"),
		.keys = selectors_of(r, "key"),
		.prefixes = selectors_of(r, "prefix"),
		.kinds = selectors_of(r, "kind"),
		.wants_names = r->token.size > 0,
		.is_at_server = request_is_at_server(r),
	};
	bool has_events = strcasestr(arena_text(r->arena, r->head->accept),
			      "text/event-stream") != NULL;
	struct change_form form = { .format = has_events ? CHANGE_EVENTS
							 : CHANGE_LINES };
	struct slice refused;

	if (!start_take(r, &q) || !flag_take(r, "output", &q.output) ||
	    !flag_take(r, "writers", &q.wants_writers) ||
	    !flag_take(r, "progress", &form.has_progress) ||
	    !request_consistency(r, &q.options) || !request_check_namespace(r))
		return;
	if (!changes_block(&q, r->httpd->policy.blocked, r->arena, &refused)) {
		request_text(r, 403,
		    "Access to the changes of \"%.*s\" is blocked by agent "
		    "configuration (http_config.block_endpoints)",
		    SLICE_ARGS(refused));
		return;
	}
	form.has_past = q.past > 0;
	q.options.filter = query_get(&r->query, "filter");
	/* An EventSource never reconnects after an error status, so one that
	 * resumes waits for the servers to come back. */
	streams_add(r, &q, form, has_events && r->head->last_event_id.size > 0);
}
