/*
 * The list of what a restore leaves out, and the search for fields of a record
 * that our structs lack.
 *
 * Limits  OMISSIONS_MAX lines, and one that counts the rest
 * Tests   tests/system/snapshot/newer_snapshot_test.py
 */
#ifndef COMMON_OMISSIONS_H
#define COMMON_OMISSIONS_H

#include "common/codec/type.h"

#define OMISSIONS_MAX 64

struct omission {
	struct slice what;
	struct slice first; /* the name of the first such thing, or empty */
	size_t count;
};

/* Starts zeroed. */
struct omissions {
	struct arena arena; /* of the texts */
	struct omission items[OMISSIONS_MAX];
	size_t count;
	size_t unlisted;
};

void omissions_deinit(struct omissions *);
/* Count one thing. `name` must be no secret. */
void omissions_add(struct omissions *, struct slice what, struct slice name);
/* Count the fields of an encoded struct, at any depth, that its type lacks and
 * that ask for something. Returns whether there are any. If one of them can
 * deny something, *guard gets its name. */
bool omissions_add_fields(struct omissions *, const struct type *,
    struct slice encoded, struct slice name, struct slice *guard);
/* Append a line for each: `what: 3, the first is "name"`. */
void omissions_print(
    const struct omissions *, const char *prefix, struct buf *);

/* Returns a text from a snapshot in quotes, and cut if it is long. */
const char *omission_quote(struct arena *, struct slice);

#endif
