/*
 * Packing rows, and the keys of row.h; see packer.h.
 *
 * Tests  tests/catalogd/snapshot_test.c
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/type_shape.h"
#include "packer.h"

void *
pack_room(struct packer *p, size_t size, size_t alignment)
{
	size_t at = (p->size + alignment - 1) & ~(alignment - 1);

	p->size = at + size;
	return (p->base == NULL ? NULL : p->base + at);
}

void
pack_slice(struct packer *p, struct slice *text)
{
	uint8_t *to = pack_room(p, text->size, 1);

	if (to == NULL)
		return;
	if (text->size > 0)
		memcpy(to, text->data, text->size);
	if (text->data != NULL)
		text->data = to;
}

void *
pack_items(struct packer *p, void *items, size_t count, size_t size)
{
	void *to;

	if (items == NULL)
		return (NULL);
	to = pack_room(p, count * size, ALIGNMENT);
	if (to == NULL)
		return (items);
	if (count > 0)
		memcpy(to, items, count * size);
	return (to);
}

void
pack_texts(struct packer *p, struct slice_list *list)
{
	struct slice *items =
	    pack_items(p, list->items, list->count, sizeof(*items));

	for (size_t i = 0; i < list->count; i++) {
		struct slice item = items[i];

		pack_slice(p, &item);
		if (p->base != NULL)
			items[i] = item;
	}
	list->items = items;
}

void
pack_pairs(struct packer *p, struct pair_list *list)
{
	struct pair *items =
	    pack_items(p, list->items, list->count, sizeof(*items));

	for (size_t i = 0; i < list->count; i++) {
		struct pair item = items[i];

		pack_slice(p, &item.key);
		pack_slice(p, &item.value);
		if (p->base != NULL)
			items[i] = item;
	}
	if (p->base != NULL && list->count > 1)
		qsort(items, list->count, sizeof(*items), slice_order);
	list->items = items;
}

void
pack_addresses(struct packer *p, struct service_row *s)
{
	struct service_address_entry *items =
	    pack_items(p, s->addresses, s->address_count, sizeof(*items));

	for (size_t i = 0; i < s->address_count; i++) {
		struct service_address_entry item = items[i];

		pack_slice(p, &item.key);
		pack_slice(p, &item.value.address);
		if (p->base != NULL)
			items[i] = item;
	}
	if (p->base != NULL && s->address_count > 1)
		qsort(items, s->address_count, sizeof(*items), slice_order);
	s->addresses = items;
}

/* A NUL ends a name in a key, so the bytes 0 and 1 inside of names are written
 * as 1 1 and 1 2. This keeps names distinct and in order. */
#define KEY_ESCAPE 0x01

static size_t
key_size(const struct slice *names, size_t count)
{
	size_t size = 0;

	for (size_t i = 0; i < count; i++) {
		size += names[i].size + 1;
		for (size_t at = 0; at < names[i].size; at++)
			size += names[i].data[at] <= KEY_ESCAPE;
	}
	return (size);
}

static uint8_t *
key_write(uint8_t *to, const struct slice *names, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		for (size_t at = 0; at < names[i].size; at++) {
			uint8_t c = names[i].data[at];

			if (c <= KEY_ESCAPE) {
				*to++ = KEY_ESCAPE;
				c++;
			}
			*to++ = (uint8_t)tolower(c);
		}
		*to++ = '\0';
	}
	return (to);
}

void
pack_key(struct packer *p, struct slice *key, const struct slice *names,
    size_t count, struct slice bytes)
{
	size_t size = key_size(names, count) + bytes.size;
	uint8_t *to = pack_room(p, size, 1);

	if (to == NULL)
		return;
	*key = slice(to, size);
	to = key_write(to, names, count);
	if (bytes.size > 0)
		memcpy(to, bytes.data, bytes.size);
}

void
pack_bytes_key(struct packer *p, struct slice *key, struct slice bytes)
{
	pack_slice(p, &bytes);
	if (p->base != NULL)
		*key = bytes;
}

static void pack_value(struct packer *, enum kind, const struct type *, void *);

void
pack_struct(struct packer *p, const struct type *type, void *object)
{
	const struct shape *shape = type_shape(type);

	for (size_t i = 0; i < shape->count; i++)
		pack_value(p, shape->wire[i].field->kind, shape->wire[i].type,
		    (char *)object + shape->wire[i].offset);
}

static void
pack_container(
    struct packer *p, enum kind kind, const struct type *type, void *member)
{
	size_t size = kind_element_size(kind, type);
	bool is_map = kind_rows[kind].form == FORM_MAP;
	struct any_list list;

	memcpy(&list, member, sizeof(list));
	list.items = pack_items(p, list.items, list.count, size);
	for (size_t i = 0; i < list.count; i++) {
		char *item = (char *)list.items + i * size;

		if (is_map)
			pack_value(p, KIND_STR, NULL, item);
		pack_value(p, kind_rows[kind].element, type,
		    is_map ? item + ENTRY_VALUE_OFFSET : item);
	}
	if (p->base == NULL)
		return;
	if (is_map && list.count > 1)
		qsort(list.items, list.count, size, slice_order);
	memcpy(member, &list, sizeof(list));
}

static void
pack_value(struct packer *p, enum kind kind, const struct type *type, void *at)
{
	void **pointer = at;

	if (kind_rows[kind].form != FORM_ONE) {
		pack_container(p, kind, type, at);
	} else if (kind == KIND_STR || kind == KIND_BYTES || kind == KIND_ANY) {
		pack_slice(p, at);
	} else if (kind == KIND_STRUCT) {
		pack_struct(p, type, at);
	} else if (kind == KIND_PTR && *pointer != NULL) {
		*pointer = pack_items(p, *pointer, 1, type->size);
		pack_struct(p, type, *pointer);
	}
}

void
key_put(struct buf *key, struct slice name)
{
	size_t size = key_size(&name, 1);

	key_write(buf_extend(key, size), &name, 1);
}

struct slice
key_of(struct arena *arena, const struct slice *names, size_t count)
{
	size_t size = key_size(names, count);
	uint8_t *to = arena_alloc(arena, size);

	key_write(to, names, count);
	return (slice(to, size));
}
