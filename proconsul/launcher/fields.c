/* Encodes and decodes messages by their tables; see fields.h. */
#include <string.h>

#include "fields.h"

void
fields_list_put(struct buf *list, struct slice item)
{
	buf_put_be32(list, (uint32_t)item.size);
	buf_put_slice(list, item);
}

bool
fields_list_next(struct slice *list, struct slice *item)
{
	struct reader in = reader(*list);
	struct slice next = read_bytes(&in, read_be32(&in));

	if (in.has_failed)
		return (false);
	*list = in.rest;
	*item = next;
	return (true);
}

char **
fields_list_texts(struct slice list, struct arena *arena, int *count)
{
	struct slice rest = list, item;
	char **texts;

	for (*count = 0; fields_list_next(&rest, &item);)
		++*count;
	texts = arena_array(arena, (size_t)*count + 1, sizeof(*texts));
	for (size_t i = 0; fields_list_next(&list, &item); i++)
		texts[i] = arena_text(arena, item);
	return (texts);
}

/* Both ends are on one machine, so a number travels as it lies in memory. A
 * text travels with its NUL. */
static struct slice
field_bytes(const struct fields_row *row, const void *message)
{
	const void *field = (const char *)message + row->offset;
	const char *text;

	switch (row->kind) {
	case FIELDS_BOOL:
		return (slice(field, sizeof(bool)));
	case FIELDS_NUMBER:
		return (slice(field, sizeof(int64_t)));
	case FIELDS_TEXT:
		text = *(const char *const *)field;
		return (
		    text != NULL ? slice(text, strlen(text) + 1) : SLICE(""));
	default:
		return (*(const struct slice *)field);
	}
}

void
fields_put(const struct fields_row *rows, const void *message, struct buf *out)
{
	const struct fields_row *row;
	size_t size = 0;

	for (row = rows; row->kind != FIELDS_END; row++)
		size += sizeof(uint32_t) + field_bytes(row, message).size;
	buf_reserve(out, size);
	for (row = rows; row->kind != FIELDS_END; row++)
		fields_list_put(out, field_bytes(row, message));
}

/* No bytes at all stand for the empty value of each kind. */
static bool
field_read(enum fields_kind kind, struct slice bytes, void *field)
{
	switch (kind) {
	case FIELDS_BOOL:
		*(bool *)field = bytes.size > 0 && bytes.data[0] != 0;
		return (bytes.size <= sizeof(bool));
	case FIELDS_NUMBER:
		*(int64_t *)field = 0;
		if (bytes.size != sizeof(int64_t))
			return (bytes.size == 0);
		memcpy(field, bytes.data, bytes.size);
		return (true);
	case FIELDS_TEXT:
		*(const char **)field =
		    bytes.size > 0 ? (const char *)bytes.data : "";
		return (bytes.size == 0 || bytes.data[bytes.size - 1] == '\0');
	default:
		*(struct slice *)field = bytes;
		return (true);
	}
}

bool
fields_read(const struct fields_row *row, struct slice bytes, void *message)
{
	for (; row->kind != FIELDS_END; row++) {
		struct slice one = SLICE("");

		if (bytes.size > 0 && !fields_list_next(&bytes, &one))
			return (false);
		if (!field_read(row->kind, one, (char *)message + row->offset))
			return (false);
	}
	return (true);
}
