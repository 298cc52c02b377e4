/*
 * Makes and edits messages; see tree.h.
 *
 * Tests  tests/system/mesh/xds_compare_test.py, tests/fuzz/xds_fuzz.c
 */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "tree.h"

#define DIGITS_MAX 10 /* of 32 bits */

struct tree *
tree_new(struct arena *arena)
{
	struct tree *t = arena_alloc(arena, sizeof(*t));

	t->arena = arena;
	t->kind = JSON_OBJECT;
	return (t);
}

static struct tree *
append(struct tree *parent, struct slice key, struct tree *child)
{
	/* Other files splice these lists by hand, and must leave both ends
	 * right. */
	assert((parent->first == NULL) == (parent->last == NULL));
	assert(parent->last == NULL || parent->last->next == NULL);
	child->key = key;
	*(parent->first == NULL ? &parent->first : &parent->last->next) = child;
	parent->last = child;
	return (child);
}

struct tree *
tree_of_json(struct arena *arena, const struct json *json)
{
	struct tree *t = tree_new(arena);

	t->kind = json->kind;
	t->text = json->text;
	if (json->kind == JSON_BOOL)
		tree_bool(t, "", json->boolean);
	for (const struct json *j = json->first; j != NULL; j = j->next)
		tree_append_json(t, j);
	return (t);
}

void
tree_append_json(struct tree *t, const struct json *j)
{
	append(t, j->key, tree_of_json(t->arena, j));
}

bool
tree_key_is(struct slice key, struct slice field)
{
	size_t at = 0;

	if (key.size >= field.size)
		return (slice_equal(key, field));
	for (size_t i = 0; i < field.size; i++) {
		uint8_t c = field.data[i];

		if (c == '_')
			continue;
		if (i > 0 && field.data[i - 1] == '_' && c >= 'a' && c <= 'z')
			c -= 'a' - 'A';
		if (at == key.size || key.data[at++] != c)
			return (false);
	}
	return (at == key.size);
}

struct tree *
tree_find(const struct tree *t, struct slice field)
{
	struct tree *member = t->first;

	while (member != NULL && !tree_key_is(member->key, field))
		member = member->next;
	return (member);
}

struct tree *
tree_member(struct tree *t, struct slice key)
{
	struct tree *member = tree_find(t, key);

	return (member != NULL ? member : append(t, key, tree_new(t->arena)));
}

struct tree *
tree_at(struct tree *t, const char *path)
{
	while (*path != '\0') {
		struct slice field = slice(path, strcspn(path, ".["));

		t = tree_member(t, field);
		path += field.size;
		t->kind = *path == '[' ? JSON_ARRAY : JSON_OBJECT;
		if (t->kind == JSON_ARRAY) {
			assert(path[1] == ']'); /* paths are our own literals */
			t = append(t, SLICE(""), tree_new(t->arena));
			path += strlen("[]");
		}
		path += *path == '.';
	}
	return (t);
}

struct tree *
tree_clear(struct tree *t, const char *path)
{
	t = tree_at(t, path);
	t->first = t->last = NULL;
	return (t);
}

struct tree *
tree_prepend(struct tree *t, const char *path)
{
	struct tree *list = tree_at(t, path), *element = tree_new(t->arena);

	assert((list->first == NULL) == (list->last == NULL));
	list->kind = JSON_ARRAY;
	if (list->first == NULL)
		list->last = element;
	element->next = list->first;
	list->first = element;
	return (element);
}

static void
value_set(
    struct tree *t, const char *path, enum json_kind kind, struct slice text)
{
	t = tree_at(t, path);
	t->kind = kind;
	t->text = text;
}

void
tree_text(struct tree *t, const char *path, struct slice text)
{
	value_set(t, path, JSON_STRING, text);
}

void
tree_encoded(struct tree *t, const char *path, struct slice bytes)
{
	t = tree_at(t, path);
	assert(t->first == NULL);
	t->is_encoded = true;
	t->text = bytes;
}

void
tree_word(struct tree *t, const char *path, const char *word)
{
	tree_text(t, path, slice_of_text(word));
}

void
tree_number(struct tree *t, const char *path, int64_t number)
{
	uint8_t *digits = arena_alloc(t->arena, DIGITS_MAX);
	uint32_t rest = (uint32_t)number;
	size_t at = DIGITS_MAX;

	do
		digits[--at] = (uint8_t)('0' + rest % 10);
	while ((rest /= 10) > 0);
	value_set(t, path, JSON_NUMBER, slice(digits + at, DIGITS_MAX - at));
}

void
tree_bool(struct tree *t, const char *path, bool is_true)
{
	value_set(t, path, JSON_BOOL, is_true ? SLICE("true") : SLICE("false"));
}

void
tree_duration(struct tree *t, const char *path, struct duration duration)
{
	tree_text(
	    t, path, arena_printf(t->arena, "%" PRId64 "ns", duration.ns));
}
