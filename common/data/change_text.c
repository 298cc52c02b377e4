/* Lines and events of a stream of changes; see change_text.h. */
#include "change_text.h"
#include "json.h"

static void
put_id(struct buf *out, enum change_format format, uint64_t id)
{
	if (format != CHANGE_EVENTS)
		return;
	buf_put_text(out, "id: ");
	buf_put_decimal(out, id);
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

/* Append an object about the stream itself. `index` may be NULL, and `reason`
 * empty. */
static void
put_notice(struct buf *out, enum change_format format, const char *kind,
    const uint64_t *index, struct slice reason)
{
	struct buf json = { 0 };

	buf_printf(&json, "{\"Kind\":\"%s\"", kind);
	if (index != NULL) {
		buf_put_text(&json, ",\"Index\":");
		buf_put_decimal(&json, *index);
	}
	if (reason.size > 0) {
		buf_put_text(&json, ",\"Reason\":");
		json_put_text(&json, reason);
	}
	buf_put_u8(&json, '}');
	put_object(out, format, slice_of_text(kind), buf_slice(&json));
	buf_deinit(&json);
}

void
change_text_reply(struct buf *out, enum change_format format,
    const struct changes_reply *reply, bool *is_ready)
{
	bool ends_state = reply->is_initial && !reply->is_partial;

	if (reply->reset.size > 0) {
		*is_ready = false;
		put_id(out, format, 0);
		put_notice(
		    out, format, "reset", &reply->meta.index, reply->reset);
	}
	for (size_t i = 0; i < reply->lines.count; i++) {
		const struct change_line *line = &reply->lines.items[i];

		if (reply->is_initial)
			put_id(out, format, 0);
		else if (!line->has_more)
			put_id(out, format, line->index);
		put_object(out, format, line->kind, line->json);
	}
	if (!*is_ready && (ends_state || reply->is_current)) {
		*is_ready = true;
		put_id(out, format, reply->meta.index);
		put_notice(out, format, "ready", &reply->meta.index, SLICE(""));
	}
}

void
change_text_error(
    struct buf *out, enum change_format format, struct slice reason)
{
	put_notice(out, format, "error", NULL, reason);
}

struct slice
change_text_heartbeat(enum change_format format)
{
	return (format == CHANGE_EVENTS ? SLICE(":\n\n") : SLICE("\n"));
}
