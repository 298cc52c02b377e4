/* The JSON of one change; see line.h. */
#include "common/model/mesh/entry.h"
#include "line.h"

#define FIELD(name) ",\"" name "\":"

static void
text_print(struct buf *out, const char *field, struct slice text)
{
	if (text.size == 0)
		return;
	buf_put_text(out, field);
	json_put_text(out, text);
}

static void
object_print(struct buf *out, const char *field, const struct type *type,
    const void *object)
{
	buf_put_text(out, field);
	if (object == NULL)
		buf_put_text(out, "null");
	else if (type == &config_entry_type)
		entry_to_json(object, out);
	else
		json_from_type_any(type, object, out);
}

void
line_print(const struct line *l, struct buf *out)
{
	buf_put_text(out, "{\"Index\":");
	buf_put_decimal(out, l->index);
	buf_put_text(out, FIELD("Time") "\"");
	wall_print(l->time, 3, out);
	buf_put_u8(out, '"');
	text_print(out, FIELD("Kind"), slice_of_text(l->kind->name));
	text_print(out, FIELD("Action"),
	    l->new != NULL ? SLICE("set") : SLICE("delete"));
	text_print(out, FIELD("Node"), l->names.node);
	text_print(out, FIELD("Service"), l->names.service);
	text_print(out, FIELD("ServiceID"), l->names.service_id);
	text_print(out, FIELD("CheckID"), l->names.check_id);
	text_print(out, FIELD("Key"), l->names.key);
	text_print(out, FIELD("ID"), l->names.id);
	text_print(out, FIELD("Name"), l->names.name);
	text_print(out, FIELD("Accessor"), l->accessor);
	text_print(out, FIELD("TokenName"), l->token_name);
	text_print(out, FIELD("Address"), l->address);
	text_print(out, FIELD("ClaimedAddress"), l->claimed);
	object_print(out, FIELD("Old"), l->kind->type, l->old);
	object_print(out, FIELD("New"), l->kind->type, l->new);
	if ((l->lacks_old || l->old_withheld != NULL) && l->old != NULL)
		buf_put_text(out, FIELD("OldErased") "true");
	if (l->old_withheld != NULL)
		text_print(
		    out, FIELD("OldWithheld"), slice_of_text(l->old_withheld));
	if (l->is_initial)
		buf_put_text(out, FIELD("Initial") "true");
	if (l->has_more)
		buf_put_text(out, FIELD("More") "true");
	buf_put_u8(out, '}');
}
