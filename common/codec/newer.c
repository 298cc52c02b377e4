/* The table of what is newer than Consul 1.8.7; see newer.h. */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/xmalloc.h"
#include "newer.h"

static const struct newer rows[] = {
#define ROW_BUT(area, owner, name, since, fate, note, harmless) \
	{ NEWER_##area, owner, name, since, NEWER_##fate, note, harmless },
#define ROW(...) ROW_BUT(__VA_ARGS__, NULL)
#include "newer_rows.h"
};

#define ROW_COUNT COUNT_OF(rows)

/* For each row, whether a request has used it without effect, and whether that
 * was logged. These are atomic because worker threads also decode request
 * bodies. */
enum { UNSEEN, IGNORED, TOLD };
static atomic_uchar states[ROW_COUNT];
static atomic_uint untold;

/* Notes end with the first words, and today's Consul says the second. */
#define ENTERPRISE	 SLICE("an Enterprise feature")
#define ENTERPRISE_TODAY "a Consul Enterprise feature"
static bool has_todays_words;

const struct newer *
newer_row(size_t index)
{
	return (index < ROW_COUNT ? &rows[index] : NULL);
}

bool
newer_is_spelling(struct slice text, const char *name)
{
	for (size_t i = 0;; i++, name++) {
		while (i < text.size && text.data[i] == '_')
			i++;
		name += strspn(name, "_");
		if (i == text.size || *name == '\0')
			return (i == text.size && *name == '\0');
		if (!slice_equal_fold(slice(text.data + i, 1), slice(name, 1)))
			return (false);
	}
}

static int
owner_compare(const struct newer *row, enum newer_area area, const char *owner)
{
	if (row->area != area)
		return (row->area < area ? -1 : 1);
	return (strcmp(row->owner, owner));
}

static int
index_compare(const void *a, const void *b)
{
	const struct newer *right = &rows[*(const uint16_t *)b];

	return (owner_compare(
	    &rows[*(const uint16_t *)a], right->area, right->owner));
}

/* Returns the indexes of all rows, sorted by area and owner. They are sorted at
 * the first call, and never freed. */
static const uint16_t *
indexes_by_owner(void)
{
	static _Atomic(uint16_t *) sorted;
	uint16_t *known = sorted, *made;

	if (known != nullptr)
		return (known);
	made = xcalloc(ROW_COUNT, sizeof(*made));
	for (size_t i = 0; i < ROW_COUNT; i++)
		made[i] = (uint16_t)i;
	qsort(made, ROW_COUNT, sizeof(*made), index_compare);
	/* If another thread was faster, use its result. */
	if (atomic_compare_exchange_strong(&sorted, &known, made))
		return (made);
	free(made);
	return (known);
}

/* Compares the name only with the rows of its owner, because a caller without a
 * token can send tens of thousands of unknown keys in one request. */
const struct newer *
newer_find(enum newer_area area, const char *owner, struct slice name)
{
	const uint16_t *indexes = indexes_by_owner();
	size_t first = 0, end = ROW_COUNT;

	while (first < end) {
		size_t middle = (first + end) / 2;

		if (owner_compare(&rows[indexes[middle]], area, owner) < 0)
			first = middle + 1;
		else
			end = middle;
	}
	for (size_t i = first; i < ROW_COUNT; i++) {
		const struct newer *row = &rows[indexes[i]];

		if (owner_compare(row, area, owner) != 0)
			break;
		if (newer_is_spelling(name, row->name))
			return (row);
	}
	return (NULL);
}

bool
newer_is_asked(const struct newer *row, const struct json *value)
{
	switch (value->kind) {
	case JSON_NULL:
		return (false);
	case JSON_BOOL:
		return (value->boolean);
	case JSON_NUMBER:
		return (!slice_is(value->text, "0"));
	case JSON_STRING:
		return (value->text.size > 0 && !slice_is(value->text, "0s") &&
			(row->harmless == NULL ||
			    !slice_is(value->text, row->harmless)));
	default:
		for (const struct json *v = value->first; v != NULL;
		    v = v->next)
			if (newer_is_asked(row, v))
				return (true);
		return (false);
	}
}

void
newer_use_todays_words(void)
{
	has_todays_words = true;
}

static void
note_put(const struct newer *row, struct buf *why)
{
	buf_put_text(why, row->note);
	if (has_todays_words &&
	    slice_ends_with(slice_of_text(row->note), ENTERPRISE)) {
		why->size -= ENTERPRISE.size;
		buf_put_text(why, ENTERPRISE_TODAY);
	}
}

bool
newer_accept(const struct newer *row, const struct json *value, struct buf *why)
{
	unsigned char unseen = UNSEEN;

	if (!newer_is_asked(row, value))
		return (true);
	if (row->fate == NEWER_INERT) {
		if (atomic_compare_exchange_strong(
			&states[row - rows], &unseen, IGNORED))
			untold++;
		return (true);
	}
	if (row->fate == NEWER_BUILT) {
		buf_printf(why,
		    "%s (Consul %s) is not supported in this context",
		    row->name, row->since);
	} else {
		buf_printf(why,
		    "%s (Consul %s) is not supported by proconsul: it asks "
		    "for ",
		    row->name, row->since);
		note_put(row, why);
	}
	return (false);
}

bool
newer_accept_text(const struct newer *row, struct slice text, struct buf *why)
{
	const struct json value = {
		.kind = row->harmless != NULL ? JSON_STRING : JSON_BOOL,
		.boolean = true,
		.text = text,
	};

	return (newer_accept(row, &value, why));
}

const struct newer *
newer_next_ignored(void)
{
	for (size_t i = 0; untold > 0 && i < ROW_COUNT; i++) {
		unsigned char ignored = IGNORED;

		if (atomic_compare_exchange_strong(
			&states[i], &ignored, TOLD)) {
			untold--;
			return (&rows[i]);
		}
	}
	return (NULL);
}
