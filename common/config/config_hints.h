/*
 * Hints say where a mistake in the configuration is, and how to mend it. They
 * follow Consul's own error, which stays unchanged, one on each line:
 *
 *	web.hcl:6: service.check.interval takes a duration. Write "5s".
 *
 * The lines of all sources are numbered through, so the `line` of a struct json
 * also tells its file, and does so after a merge. Values of flags have line 0,
 * and get no hint.
 *
 * A hint never quotes a value, except the number of a duration, and never an
 * unknown key. Either may be a secret.
 *
 * Limits  CONFIG_HINTS_MAX; further hints are dropped
 * Tests   tests/common/config_hints_test.c,
 *         tests/system/agent/config_mistakes_test.py
 */
#ifndef COMMON_CONFIG_HINTS_H
#define COMMON_CONFIG_HINTS_H

#include "common/codec/json.h"

#define CONFIG_HINTS_MAX 20

struct config_origin;

struct config_hints {
	struct arena *arena;		  /* lent */
	const struct config_origin *last; /* the source that was added last */
	uint32_t line_count;		  /* of all sources */
	struct config_hint {
		uint32_t line;
		struct slice text; /* in the arena */
	} items[CONFIG_HINTS_MAX]; /* sorted by line */
	size_t count;
	size_t guess_count; /* of unknown keys */
};

/* Adds a source. Returns the number to add to a line within its text. */
uint32_t config_hints_begin(
    struct config_hints *, const char *name, struct slice text);
void config_hints_add(struct config_hints *, uint32_t line, const char *format,
    ...) PRINTF_LIKE(3, 4);
/* Appends all hints to an error. It ends in a newline only if it did before. */
void config_hints_put(const struct config_hints *, struct buf *why);
/* Cuts the hints off an error, and returns them. They begin with a newline, and
 * are empty if there are none. */
struct slice config_hints_take(struct slice *error);

#endif
