/* Guesses what an unknown key was meant to be; see config_cures.h. */
#include <ctype.h>
#include <string.h>

#include "common/base/called.h"
#include "common/codec/type_shape.h"
#include "config_cures.h"
#include "config_keys.h"

#define LETTERS_MAX 64 /* more than any key has */
#define DEPTH_MAX   3  /* of the search for a key in other blocks */

/* A key in lower case, without its underscores and dashes. */
struct letters {
	char text[LETTERS_MAX];
	size_t count;
};

static struct letters
letters_of(struct slice key)
{
	struct letters l = { .count = 0 };

	for (size_t i = 0; i < key.size && l.count < LETTERS_MAX; i++)
		if (key.data[i] != '_' && key.data[i] != '-')
			l.text[l.count++] = (char)tolower(key.data[i]);
	return (l);
}

static size_t
least(size_t a, size_t b)
{
	return (a < b ? a : b);
}

/* Returns how many letters must be added, dropped, replaced or swapped with
 * their neighbour to make one key of the other. */
static size_t
distance(const struct letters *a, const struct letters *b)
{
	uint8_t steps[LETTERS_MAX + 1][LETTERS_MAX + 1];

	for (size_t i = 0; i <= LETTERS_MAX; i++)
		steps[i][0] = steps[0][i] = (uint8_t)i;
	for (size_t i = 0; i < a->count; i++) {
		for (size_t j = 0; j < b->count; j++) {
			size_t best =
			    least(steps[i][j] + (a->text[i] != b->text[j]),
				least(steps[i][j + 1], steps[i + 1][j]) + 1);

			if (i > 0 && j > 0 && a->text[i] == b->text[j - 1] &&
			    a->text[i - 1] == b->text[j])
				best = least(best, steps[i - 1][j - 1] + 1U);
			steps[i + 1][j + 1] = (uint8_t)best;
		}
	}
	return (steps[a->count][b->count]);
}

/* Returns the nearest key of a type within `limit` steps, or an empty text. */
static struct slice
nearest_find(const struct type *type, struct slice key, size_t limit)
{
	const struct shape *shape = type_shape(type);
	const struct letters written = letters_of(key);
	struct slice nearest = SLICE("");

	for (size_t i = 0, best = limit + 1; i < shape->count; i++) {
		struct slice name = field_name(shape->wire[i].field);
		const struct letters known = letters_of(name);
		size_t steps = distance(&written, &known);

		if (steps < best) {
			best = steps;
			nearest = name;
		}
	}
	return (nearest);
}

static bool
has_key(const struct type *type, struct slice key)
{
	return (nearest_find(type, key, 0).size > 0);
}

/* Counts the blocks that have the key and are `depth` levels inside the type.
 * *home gets the path of one of them. */
static size_t
homes_count(struct arena *arena, const struct type *type, struct slice path,
    struct slice key, unsigned depth, struct slice *home)
{
	const struct shape *shape = type_shape(type);
	size_t count = 0;

	if (depth == 0) {
		if (!has_key(type, key))
			return (0);
		*home = path;
		return (1);
	}
	for (size_t i = 0; i < shape->count; i++) {
		const struct slot *slot = &shape->wire[i];

		if (slot->field->kind != KIND_STRUCT &&
		    slot->field->kind != KIND_PTR)
			continue;
		count += homes_count(arena, slot->type,
		    arena_printf(arena, "%.*s%s%.*s", SLICE_ARGS(path),
			path.size > 0 ? "." : "",
			SLICE_ARGS(field_name(slot->field))),
		    key, depth - 1, home);
	}
	return (count);
}

/* Returns the outermost block in the type that has the key. The text is empty
 * if there is none, or more than one. */
static struct slice
home_find(struct arena *arena, const struct type *type, const char *path,
    struct slice key)
{
	struct slice home = SLICE("");
	size_t count = 0;

	for (unsigned depth = 1; count == 0 && depth <= DEPTH_MAX; depth++)
		count = homes_count(
		    arena, type, slice_of_text(path), key, depth, &home);
	return (count == 1 ? home : SLICE(""));
}

/* Returns the cure for a key that is known elsewhere, or an empty text. */
static struct slice
move_cure(struct arena *arena, const char *path, const struct type *type,
    struct slice key)
{
	struct slice home = home_find(arena, type, path, key);

	if (home.size == 0 && has_key(&config_keys_type, key))
		return (SLICE("Move it to the top level."));
	if (home.size == 0)
		home = home_find(arena, &config_keys_type, "", key);
	if (home.size == 0)
		return (home);
	return (arena_printf(arena, "Move it into %.*s.", SLICE_ARGS(home)));
}

/* HCL makes a key of the label in `service "web" { }`. */
static bool
is_label(const struct type *type, const struct json *object,
    const struct json *member)
{
	return (member->is_blocks && member->line == object->line &&
		object->count == 1 && has_key(type, SLICE("name")));
}

static struct slice
cure_of(struct arena *arena, const char *path, const struct type *type,
    const struct json *object, const struct json *member)
{
	struct slice key = member->key, found, cure;
	size_t dot = slice_find(key, '.', 0);

	if (dot != SIZE_MAX &&
	    (found = nearest_find(type, slice_head(key, dot), 0)).size > 0)
		return (arena_printf(arena,
		    "Put the part of the key after the dot inside a block "
		    "named %.*s.",
		    SLICE_ARGS(found)));
	/* Consul before 1.0 had this key for the command of a check. */
	if (slice_is(key, "script") && has_key(type, SLICE("args")))
		return (SLICE("Did you mean args?"));
	found = nearest_find(type, key, 1);
	cure = move_cure(arena, path, type, key);
	if (found.size == 0 && cure.size == 0)
		found = nearest_find(type, key, least(key.size / 4, 3));
	if (found.size > 0)
		return (arena_printf(
		    arena, "Did you mean %.*s?", SLICE_ARGS(found)));
	if (is_label(type, object, member))
		return (SLICE("Remove the block's label, and write name = "
			      "\"...\" inside the block instead."));
	return (cure.size > 0
		    ? cure
		    : ADVICE_SLICE("Remove it, or see proconsul.conf(5)."));
}

void
config_cure_key(struct config_hints *h, const char *path,
    const struct type *type, const struct json *object,
    const struct json *member)
{
	struct slice cure;

	/* A guess compares the key with all others, and a file may have many.
	 */
	if (h->guess_count++ >= CONFIG_HINTS_MAX)
		return;
	cure = cure_of(h->arena, path, type, object, member);
	config_hints_add(h, member->line, "This key is unknown %s%s. %.*s",
	    *path != '\0' ? "in " : "at the top level", path, SLICE_ARGS(cure));
}
