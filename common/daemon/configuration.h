/*
 * Asks a reader for the files of the configuration: the launcher, or under
 * systemd `proconsul daemon reader`.
 *
 * Only the reader has to be able to open these files. A daemon connects at its
 * start, and keeps the connection for reloads.
 *
 * Protocol  a request is the daemon's configuration_id(); the answer is a
 *           status byte with a descriptor, whose file holds a copy
 *           (config_copy) or the reason why there is none
 */
#ifndef COMMON_CONFIGURATION_H
#define COMMON_CONFIGURATION_H

#include "common/base/bytes.h"
#include "common/base/err.h"

#define CONFIGURATION_SOCKET  "configuration" /* in the run directory */
#define CONFIGURATION_COPY    'c'
#define CONFIGURATION_REFUSED 'r'
#define CONFIGURATION_OTHER   'o' /* the reader's flags name other files */

/* Returns a hash of the agent's flags that say which files are read. */
uint64_t configuration_id(int argc, char **argv);
/* Connects to the socket at this path. Returns -1 and errno on failure. */
int configuration_connect(const char *path);
/* Waits for the answer. ERR_NOT_FOUND: the reader has another id. ERR_REFUSED:
 * *why is what config_load() would say. */
MUST_CHECK enum err configuration_ask(
    int fd, uint64_t id, struct buf *copy, struct buf *why);

#endif
