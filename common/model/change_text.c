/* Lines and events of a stream of changes; see change_text.h. */
#include "change_text.h"
#include "common/codec/json.h"

static void
put_id(struct buf *out, enum change_format format, uint64_t index,
    struct slice history)
{
	if (format != CHANGE_EVENTS)
		return;
	buf_put_text(out, "id: ");
	buf_put_decimal(out, index);
	if (history.size > 0) {
		buf_put_u8(out, CHANGE_ID_MARK);
		buf_put_slice(out, history);
	}
	buf_put_u8(out, '\n');
}

static void
put_object(struct buf *out, enum change_format format, struct slice kind,
    struct slice json)
{
	if (format == CHANGE_EVENTS) {
		buf_put_text(out, "event: ");
		buf_put_slice(out, kind);
		buf_put_text(out, "\ndata: ");
	}
	buf_put_slice(out, json);
	buf_put_text(out, format == CHANGE_EVENTS ? "\n\n" : "\n");
}

static void
put_field(struct buf *json, const char *field, struct slice text)
{
	if (text.size == 0)
		return;
	buf_printf(json, ",\"%s\":", field);
	json_put_text(json, text);
}

/* Append an object about the stream itself. `index` may be NULL, and the `text`
 * of the field and `since` may be empty. */
static void
put_notice(struct buf *out, enum change_format format, const char *kind,
    const uint64_t *index, const char *field, struct slice text,
    struct slice since)
{
	struct buf json = {};

	buf_printf(&json, "{\"Kind\":\"%s\"", kind);
	if (index != NULL) {
		buf_put_text(&json, ",\"Index\":");
		buf_put_decimal(&json, *index);
	}
	put_field(&json, field, text);
	put_field(&json, "Since", since);
	buf_put_u8(&json, '}');
	put_object(out, format, slice_of_text(kind), buf_slice(&json));
	buf_deinit(&json);
}

/* Tell that nothing up to the index is left to tell. */
static void
put_position(struct buf *out, struct change_form *form,
    const struct changes_reply *reply, struct slice history)
{
	uint64_t index = reply->meta.index;
	bool tells_since = form->has_past && !form->is_ready;

	put_id(out, form->format, index, history);
	if (!form->is_ready || form->has_progress)
		put_notice(out, form->format,
		    form->is_ready ? "progress" : "ready", &index, "History",
		    history, tells_since ? reply->since : SLICE(""));
	else if (form->format == CHANGE_EVENTS)
		buf_put_u8(out, '\n'); /* an id alone fires no event */
	form->is_ready = true;
	form->is_history_told = history.size > 0;
}

void
change_text_reply(struct buf *out, struct change_form *form,
    const struct changes_reply *reply)
{
	struct slice history = form->has_progress ? reply->history : SLICE("");
	bool ends_state = reply->is_initial && !reply->is_partial;
	bool is_history_new = history.size > 0 && !form->is_history_told;
	bool is_due;

	if (reply->reset.size > 0) {
		form->is_ready = false;
		put_id(out, form->format, 0, SLICE(""));
		put_notice(out, form->format, "reset", &reply->meta.index,
		    "Reason", reply->reset, SLICE(""));
	}
	for (size_t i = 0; i < reply->lines.count; i++) {
		const struct change_line *line = &reply->lines.items[i];

		if (reply->is_initial)
			put_id(out, form->format, 0, SLICE(""));
		else if (!line->has_more)
			put_id(out, form->format, line->index, history);
		put_object(out, form->format, line->kind, line->json);
	}
	if (form->is_ready)
		is_due = reply->is_current &&
			 (reply->lines.count == 0 || is_history_new);
	else
		is_due = reply->is_current || ends_state;
	if (is_due)
		put_position(out, form, reply, history);
}

struct slice
change_history_after(const struct changes_reply *reply, struct slice known)
{
	return (reply->history.size > 0 || reply->reset.size > 0
		    ? reply->history
		    : known);
}

void
change_text_trouble(struct buf *out, enum change_format format,
    const char *kind, struct slice reason)
{
	put_notice(out, format, kind, NULL, "Reason", reason, SLICE(""));
}

struct slice
change_text_heartbeat(enum change_format format)
{
	return (format == CHANGE_EVENTS ? SLICE(":\n\n") : SLICE("\n"));
}
