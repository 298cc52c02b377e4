/* Finds a value that exceeds the limit of its row; see type_load.h. */
#include "type_load.h"
#include "type_shape.h"

static const struct field *
excess_within(enum kind kind, const struct type *type, const void *at)
{
	const struct any_list *list = at;
	const struct field *found = NULL;
	enum form form = kind_rows[kind].form;
	size_t offset = form == FORM_MAP ? ENTRY_VALUE_OFFSET : 0, size;

	if (kind == KIND_PTR)
		at = *(const void *const *)at;
	if (form == FORM_ONE)
		return (at != NULL ? type_find_excess(type, at) : NULL);
	size = kind_element_size(kind, type);
	for (size_t i = 0; i < list->count && found == NULL; i++)
		found = excess_within(kind_rows[kind].element, type,
		    (const char *)list->items + i * size + offset);
	return (found);
}

static bool
is_excessive(const struct field *f, const void *at)
{
	if (f->limit == 0)
		return (false);
	if (kind_rows[f->kind].form != FORM_ONE)
		return (((const struct any_list *)at)->count > f->limit);
	return ((f->kind == KIND_STR || f->kind == KIND_BYTES) &&
		((const struct slice *)at)->size > f->limit);
}

const struct field *
type_find_excess(const struct type *type, const void *object)
{
	const struct shape *shape = type_shape(type);
	const struct field *found = NULL;

	for (size_t i = 0; i < shape->wire_count && found == NULL; i++) {
		const struct slot *slot = &shape->wire[i];
		const void *at = (const char *)object + slot->offset;

		if (is_excessive(slot->field, at))
			found = slot->field;
		else if (slot->type != NULL)
			found =
			    excess_within(slot->field->kind, slot->type, at);
	}
	return (found);
}
