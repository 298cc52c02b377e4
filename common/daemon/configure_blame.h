/*
 * Finds the file and line of a mistake that shows only after the configuration
 * was loaded.
 *
 * Such a refusal is only a text, often from another process and perhaps of
 * another release. So the checks are run again with the sources at hand, and
 * the hints of a check count if its message is in the refusal.
 *
 * Tests  tests/common/config_blame_test.c,
 *        tests/system/agent/config_mistakes_test.py
 */
#ifndef COMMON_DAEMON_CONFIGURE_BLAME_H
#define COMMON_DAEMON_CONFIGURE_BLAME_H

#include "common/config/config.h"
#include "common/config/config_sources.h"

/* Appends the hints to the refusal in *why. config_load() has made the
 * configuration of these flags. Reads `copy`, or the files if that is NULL. */
void configure_blame(const struct config *, int argc, char **argv,
    const struct slice *copy, struct buf *why);

/* Adds the hints for refusals that only some programs make. */
typedef void configure_blame_fn(
    struct config_sources *, const struct config *, const char *refusal);

/* Adds one of the steps below to configure_blame(), for the life of the
 * process. A daemon that needs neither does not link their code. */
void configure_blame_extend(configure_blame_fn *);
/* Checks watches, services and checks. */
void configure_blame_definitions(
    struct config_sources *, const struct config *, const char *refusal);
/* Also runs config_check_start(), which a daemon's sandbox would forbid. */
void configure_blame_start(
    struct config_sources *, const struct config *, const char *refusal);

#endif
