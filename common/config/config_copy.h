/* Works on a copy that config_copy() has made for DAEMON_COUNT. */
#ifndef COMMON_CONFIG_COPY_H
#define COMMON_CONFIG_COPY_H

#include "config.h"

/* As config_copy(), from such a copy instead of the files. */
MUST_CHECK enum err config_copy_narrow(enum daemon_id, int argc, char **argv,
    struct slice whole, struct buf *copy, struct buf *why);
/* As config_load_keys(), with the files of a copy. */
MUST_CHECK struct config *config_copy_keys(
    int argc, char **argv, struct slice copy, struct buf *why);

#endif
