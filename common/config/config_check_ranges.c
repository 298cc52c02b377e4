/*
 * Checks values against the column `range` of config_rows.h; see
 * config_check_parts.h.
 *
 * The column is compiled into calls, one for each limit. A table would need
 * room for the many keys that have no range, and relocations for its texts.
 */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "common/codec/type_shape.h"
#include "common/model/restart.h"
#include "config_check_parts.h"
#include "config_rows.h"

/* One pass over all rows, which reports the first value that is out of range.
 */
struct pass {
	struct check *check;   /* lent */
	const char *only_path; /* or NULL for all keys */
	bool checks_most;      /* upper limits count, too */
	const char *cure;      /* for the hint */
	enum err err;
	const char *path; /* of the current row */
};

struct value {
	enum kind kind;
	const void *at; /* lent by the configuration */
};

static const struct slot *
slot_find(const struct type *type, struct slice name)
{
	const struct shape *shape = type_shape(type);
	size_t i = 0;

	while (i < shape->count &&
	       !slice_equal(field_name(shape->wire[i].field), name))
		i++;
	assert(i < shape->count);
	return (&shape->wire[i]);
}

/* Finds the value of the current key. Returns false if the pass skips it. */
static bool
value_find(const struct pass *p, struct value *out)
{
	const struct type *type = &config_keys_type;
	struct slice rest = slice_of_text(p->path);
	const char *at = (const char *)&p->check->config->keys;
	const struct slot *slot;

	if (p->err != ERR_OK ||
	    (p->only_path != NULL && strcmp(p->only_path, p->path) != 0))
		return (false);
	do {
		slot = slot_find(type, slice_take_field(&rest, '.'));
		type = slot->type;
		at += slot->offset;
	} while (rest.size > 0);
	*out = (struct value){ slot->field->kind, at };
	return (true);
}

/* Returns a result like that of strcmp(). */
static int
value_compare(const struct value *v, int64_t limit)
{
	int64_t number = *(const int64_t *)v->at;

	assert(kind_is_integer(v->kind));
	if (v->kind == KIND_U64 && *(const uint64_t *)v->at > INT64_MAX)
		return (1);
	return ((number > limit) - (number < limit));
}

static void
number_put(enum kind kind, int64_t number, struct buf *out)
{
	if (kind == KIND_DURATION)
		duration_print(NANOSECONDS(number), out);
	else if (kind == KIND_U64)
		buf_printf(out, "%" PRIu64, (uint64_t)number);
	else
		buf_printf(out, "%" PRId64, number);
}

static void
value_put(const struct value *v, struct buf *out)
{
	if (v->kind == KIND_STR)
		buf_printf(
		    out, "%.*s", SLICE_ARGS(*(const struct slice *)v->at));
	else
		number_put(v->kind, *(const int64_t *)v->at, out);
}

/* Fails the pass with the error of a row, and fills in the words in braces. */
static void
refuse(struct pass *p, const struct value *v, int64_t limit, const char *error)
{
	struct slice rest = slice_of_text(error);
	struct buf *why = p->check->why;

	while (rest.size > 0) {
		struct slice word;

		buf_put_slice(why, slice_take_field(&rest, '{'));
		word = slice_take_field(&rest, '}');
		if (slice_is(word, "key"))
			buf_put_text(why, p->path);
		else if (slice_is(word, "value"))
			value_put(v, why);
		else if (slice_is(word, "limit"))
			number_put(v->kind, limit, why);
		else
			assert(word.size == 0);
	}
	config_blame_keys(
	    p->check->sources, p->path, MATCH_ANY, p->cure, buf_text(why));
	p->err = ERR_INVALID;
}

static void
least_check(struct pass *p, int64_t least, const char *error)
{
	struct value v;

	if (value_find(p, &v) && value_compare(&v, least) < 0)
		refuse(p, &v, least, error);
}

static void
most_check(struct pass *p, int64_t most, const char *error)
{
	struct value v;

	if (p->checks_most && value_find(p, &v) && value_compare(&v, most) > 0)
		refuse(p, &v, most, error);
}

static void
word_check(struct pass *p, const char *words, const char *error)
{
	const struct slice *word;
	struct value v;

	if (!value_find(p, &v))
		return;
	assert(v.kind == KIND_STR);
	word = v.at;
	if (word->size > 0 && !slice_is_among(*word, words))
		refuse(p, &v, 0, error);
}

/* clang-format off */
#define NO_RANGE
#define NOT_NEGATIVE                AT_LEAST(0, "{key} cannot be negative")
#define AT_LEAST(least, error)      least_check(&pass, least, error);
#define AT_MOST(most, error)        most_check(&pass, most, error);
#define BETWEEN(least, most, error) AT_LEAST(least, error) AT_MOST(most, error)
#define ONE_OF(words, error)        word_check(&pass, words, error);

#define KEY(kind, type, member, path_, initial, range, ...) pass.path = path_; range
/* clang-format on */

static enum err
pass_run(
    struct check *c, const char *only_path, bool checks_most, const char *cure)
{
	struct pass pass = { c, only_path, checks_most, cure, ERR_OK };

	CONFIG_EVERY_KEY(KEY)
	return (pass.err);
}

enum err
config_check_range(struct check *c, const char *path, const char *cure)
{
	return (pass_run(c, path, true, cure));
}

enum err
config_check_ranges_of(struct check *c, const char *paths)
{
	struct slice rest = slice_of_text(paths);
	enum err err = ERR_OK;

	while (err == ERR_OK && rest.size > 0)
		err = config_check_range(c,
		    arena_text(
			&c->sources->arena, slice_take_field(&rest, ' ')),
		    "");
	return (err);
}

enum err
config_check_least(struct check *c, const char *path)
{
	return (pass_run(c, path, false, ""));
}

enum err
config_check_ranges(struct check *c)
{
	return (pass_run(c, NULL, true, ""));
}
