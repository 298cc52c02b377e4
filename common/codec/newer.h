/*
 * What Consul has added since 1.8.7, and what becomes of each thing here: it is
 * built, it is accepted because it has no meaning here, or it is refused by
 * name. With its empty value each is accepted.
 *
 * The rows are in newer_rows.h, from which proconsul-today(7) is made.
 *
 * Tests  tests/common/newer_test.c
 */
#ifndef COMMON_NEWER_H
#define COMMON_NEWER_H

#include "json.h"

/* Where a name occurs, and what its owner is. */
enum newer_area {
	NEWER_KEY,     /* of a file; the path of its stanza, or "" */
	NEWER_FIELD,   /* of a body or an entry; the name of its struct type */
	NEWER_PARAM,   /* of a URL; the start of the path, or "" for all */
	NEWER_ROUTE,   /* a path; "" */
	NEWER_HEADER,  /* ""; these and the rest are listed for the manual */
	NEWER_RULE,    /* of a policy; "" */
	NEWER_KIND,    /* of a configuration entry; "" */
	NEWER_DNS,     /* a form of names; "" */
	NEWER_COMMAND, /* a command or a flag; the command of a flag, or "" */
	NEWER_AREA_COUNT,
};

enum newer_fate {
	NEWER_BUILT,
	NEWER_INERT,
	NEWER_REFUSED,
};

struct newer {
	enum newer_area area;
	const char *owner;
	const char *name;
	const char *since; /* the version of Consul */
	enum newer_fate fate;
	/* BUILT: a remark, or "". INERT: why it has no meaning here. REFUSED:
	 * what it asks for. */
	const char *note;
	/* A text that asks for nothing either, such as "default"; or NULL. */
	const char *harmless;
};

/* Returns a row, or NULL after the last. */
const struct newer *newer_row(size_t index);
/* Returns the row of a name, or NULL. Case and underscores do not count. */
const struct newer *newer_find(
    enum newer_area, const char *owner, struct slice name);
/* Returns whether the two differ at most in case and underscores. */
bool newer_is_spelling(struct slice, const char *name);
/* Returns whether a value asks for anything. Null, false, 0, "", "0s" and the
 * harmless text do not, nor do lists and objects of these. */
bool newer_is_asked(const struct newer *, const struct json *value);
/* Judge a name that no code has taken. Returns false if it is refused, after
 * appending why. */
bool newer_accept(
    const struct newer *, const struct json *value, struct buf *why);
/* The same for a parameter, header or flag. Without a harmless text it is a
 * switch, which asks by being there. */
bool newer_accept_text(const struct newer *, struct slice, struct buf *why);
/* Make refusals name Consul Enterprise as today's Consul does. Call it before
 * workers start. */
void newer_use_todays_words(void);
/* Returns each inert row that was asked for, once, for the log; else NULL. */
const struct newer *newer_next_ignored(void);

#endif
