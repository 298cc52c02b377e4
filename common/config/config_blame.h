/*
 * Finds the file and line of a value that is refused after the merge.
 *
 * A check names its keys and its cure where it writes its message, and they
 * become hints (config_hints.h). For a refusal that comes from another process,
 * see common/daemon/configure_blame.h.
 *
 * Tests  tests/common/config_blame_test.c
 */
#ifndef COMMON_CONFIG_BLAME_H
#define COMMON_CONFIG_BLAME_H

#include "config_sources.h"

/* --- Keys. --- */

/* Which values of a key a message is about. */
enum config_match {
	MATCH_ANY,   /* those that it quotes or, if there are none, all */
	MATCH_VALUE, /* only those that it quotes */
	MATCH_TRUE,  /* those that are true */
};

/* Adds the hint "PATH is set here. CURE" for the values that the message is
 * about. Blanks separate the paths. In a path, `*` stands for any key, and the
 * end may be an index: "tls.*.ca_file acl.tokens.initial[2]". The cure is "" if
 * the message has it. Does nothing if the sources are NULL. */
void config_blame_keys(struct config_sources *, const char *paths,
    enum config_match, const char *cure, const char *message);

/* Blames the keys with which the lines of a message begin. This is for messages
 * whose authors know nothing of the sources, such as the decoder of JSON. */
void config_blame_lines(struct config_sources *, const char *message);

/* Like FAIL() with ERR_INVALID, and blames the keys at `paths`. */
#define CONFIG_FAIL(sources, why, paths, cure, ...)                            \
	(buf_printf(why, __VA_ARGS__),                                         \
	    config_blame_keys(sources, paths, MATCH_ANY, cure, buf_text(why)), \
	    ERR_INVALID)

/* The cure for all keys that take networks. */
#define CIDR_CURE "Write a network, such as \"10.0.0.0/8\"."

/* --- Definitions. --- */

/* A service, check, upstream or watch in the files. */
struct config_place {
	struct config_hints *hints; /* lent */
	const struct json *tree;    /* lent; NULL if there is no such place */
	const char *refusal;	    /* if set, only messages in it get a hint */
};

/* Returns the place of an element of a list at the top level. The sources may
 * be NULL. */
struct config_place config_place_of(
    struct config_sources *, const char *key, size_t index);
/* Returns the place of an element of the list at `path`. */
struct config_place config_place_in(
    const struct config_place *, const char *path, size_t index);
/* Moves on to the next element of the list. */
void config_place_advance(struct config_place *);
/* Adds the hint for a message at the first of `keys` that is set, or else at
 * the place itself. Blanks separate the keys. */
void config_blame_at(const struct config_place *, const char *keys,
    const char *hint, const char *message);

#endif
