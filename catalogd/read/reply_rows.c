/* The rows and the frame of a reply; see reply_rows.h. */
#include <assert.h>

#include "common/codec/msgpack.h"
#include "reply_rows.h"

const struct slot *
rows_field(const struct type *reply)
{
	const struct shape *shape = type_shape(reply);
	size_t i = 0;

	while (i < shape->wire_count &&
	       kind_rows[shape->wire[i].field->kind].form == FORM_ONE)
		i++;
	assert(i < shape->wire_count);
	return (&shape->wire[i]);
}

const struct slot *
rows_longest(const struct type *type, const void *reply)
{
	const struct shape *shape = type_shape(type);
	const struct slot *longest = NULL;
	size_t most = 0;

	if (type->is_bare || type->box != NULL)
		return (NULL);
	for (size_t i = 0; i < shape->wire_count; i++) {
		const struct slot *slot = &shape->wire[i];
		const struct any_list *list =
		    (const void *)((const char *)reply + slot->offset);

		if (kind_rows[slot->field->kind].form == FORM_ONE ||
		    (slot->field->flags & WIRE_OMITEMPTY) != 0 ||
		    list->count <= most)
			continue;
		longest = slot;
		most = list->count;
	}
	return (longest);
}

size_t
frame_make(
    struct buf *out, struct slice reply, const struct field *rows, size_t count)
{
	struct reader in = reader(reply);
	size_t start = out->size, head_size;
	struct slice none;

	(void)unpack_map(&in);
	while (
	    !in.has_failed && !slice_equal(unpack_raw(&in), field_name(rows)))
		(void)unpack_object(&in);
	buf_put(out, reply.data, reply.size - in.rest.size);
	none = unpack_object(&in);
	assert(!in.has_failed);
	if (count == 0)
		buf_put_slice(out, none);
	else if (kind_rows[rows->kind].form == FORM_MAP)
		pack_map(out, count);
	else
		pack_array(out, count);
	head_size = out->size - start;
	buf_put_slice(out, in.rest);
	return (head_size);
}
