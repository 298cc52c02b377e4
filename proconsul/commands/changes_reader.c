/*
 * Reads the lines of /v1/changes, and knows where to resume; see changes.h.
 *
 * Source  docs/use/changes.md
 */
#include "changes.h"
#include "common/model/api_types.h"

static void
resume_after(struct changes_reader *r, uint64_t index)
{
	buf_reset(&r->last_id);
	buf_put_decimal(&r->last_id, index);
}

/* A clock that is wrong must not hide live changes, so skipping ends here. */
static void
ready_take(
    struct changes_reader *r, const struct api_change *ready, struct slice line)
{
	if (r->is_in_state || r->wants_ready)
		buf_put_slice(&r->lines, line);
	if (r->begun.size > 0 &&
	    slice_compare(ready->since, buf_slice(&r->begun)) > 0)
		buf_put_slice(&r->kept_since, ready->since);
	buf_reset(&r->begun);
	r->is_in_state = r->wants_ready = false;
	r->has_ended = r->ends_at_ready;
	resume_after(r, ready->index);
}

static void
line_take(struct changes_reader *r, const struct api_change *change,
    struct slice line)
{
	if (slice_is(change->kind, "reset")) {
		buf_reset(&r->write);
		buf_reset(&r->history);
		r->is_in_state = true;
	}
	if (change->history.size > 0) {
		buf_reset(&r->history);
		buf_put_slice(&r->history, change->history);
	}
	if (r->withheld.size == 0)
		buf_put_slice(&r->withheld, change->old_withheld);
	buf_reset(&r->stall);
	r->has_stalled = slice_is(change->kind, "stalled");
	if (r->has_stalled) {
		buf_put_slice(&r->stall, change->reason);
	} else if (slice_is(change->kind, "progress")) {
		resume_after(r, change->index);
	} else if (slice_is(change->kind, "ready")) {
		ready_take(r, change, line);
	} else if (change->is_initial || slice_is(change->kind, "reset")) {
		/* A state cannot be resumed; 0 asks for a reset. */
		buf_put_slice(&r->lines, line);
		resume_after(r, 0);
	} else if (slice_compare(change->time, buf_slice(&r->begun)) < 0) {
		if (!change->has_more)
			resume_after(r, change->index);
	} else if (change->has_more) {
		buf_put_slice(&r->write, line);
	} else {
		buf_put_slice(&r->lines, buf_slice(&r->write));
		buf_put_slice(&r->lines, line);
		buf_deinit(&r->write);
		resume_after(r, change->index);
	}
}

static enum err
line_read(struct changes_reader *r, struct slice line, struct arena *arena,
    struct buf *why)
{
	char reason[JSON_WHY_MAX];
	struct api_change change = {};
	struct json *json;

	if (json_parse_all(line, arena, &json, reason) != ERR_OK ||
	    json_to_type(json, JSON_API_LAX, &api_change_type, arena, &change,
		reason) != ERR_OK)
		return (FAIL(why, ERR_INVALID,
		    "the response is not a stream of changes: %s", reason));
	if (change.kind.size == 0)
		return (FAIL(why, ERR_INVALID,
		    "the response is not a stream of changes: a line has no "
		    "Kind field"));
	if (slice_is(change.kind, "error")) {
		buf_put_slice(why, change.reason);
		return (ERR_REFUSED);
	}
	line_take(r, &change, line);
	return (ERR_OK);
}

enum err
changes_reader_read(struct changes_reader *r, struct buf *why)
{
	struct slice rest = buf_slice(&r->received);
	enum err err = ERR_OK;
	struct arena arena;
	size_t end;

	arena_init(&arena);
	while (err == ERR_OK && !r->has_ended &&
	       (end = slice_find(rest, '\n', 0)) != SIZE_MAX) {
		if (end > 0) /* an empty line is a heartbeat */
			err = line_read(
			    r, slice_head(rest, end + 1), &arena, why);
		rest = slice_tail(rest, end + 1);
		arena_reset(&arena);
	}
	arena_deinit(&arena);
	buf_drop_front(&r->received, r->received.size - rest.size);
	return (err);
}

void
changes_reader_cut(struct changes_reader *r)
{
	r->has_stalled = false;
	buf_deinit(&r->received);
	buf_deinit(&r->write);
}

void
changes_reader_deinit(struct changes_reader *r)
{
	changes_reader_cut(r);
	buf_deinit(&r->lines);
	buf_deinit(&r->last_id);
	buf_deinit(&r->history);
	buf_deinit(&r->stall);
	buf_deinit(&r->withheld);
	buf_deinit(&r->begun);
	buf_deinit(&r->kept_since);
}
