/*
 * Finds the file and line of a value that was refused after the merge.
 *
 * Many places make such errors, some in other programs, and Consul fixes their
 * words. So the key is found from those words: an error either begins with its
 * key, or has a row in config_blame.c or config_blame_definition.c. Any other
 * error gets no hint.
 */
#ifndef COMMON_CONFIG_BLAME_H
#define COMMON_CONFIG_BLAME_H

#include "config.h"
#include "config_sources.h"

/* Appends the hints for the error in *why, which came of reading or checking
 * these sources. */
void config_blame(struct config_sources *, struct buf *why);
/* The same for an error that was found after config_load(), which made the
 * configuration of these flags. Reads `copy`, or the files if that is NULL. */
void config_blame_loaded(const struct config *, int argc, char **argv,
    const struct slice *copy, struct buf *why);

/* Adds the hints for a service that an agent has refused with this error. */
void config_blame_service(
    struct config_hints *, const struct json *service, const char *error);
/* Adds the hints for the services or checks that an error names. Returns false
 * if it names none. */
bool config_blame_named(struct config_sources *, const char *error);

#endif
