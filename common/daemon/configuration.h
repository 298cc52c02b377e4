/*
 * Asks the launcher for the files of the configuration.
 *
 * Only the launcher has to be able to read these files. A daemon connects at
 * its start, as the launcher's user, and keeps the connection for reloads.
 *
 * Protocol  a request is any one byte; the answer is a status byte with a
 *           descriptor, whose file holds a copy (config_copy) or the reason
 *           why there is none
 */
#ifndef COMMON_CONFIGURATION_H
#define COMMON_CONFIGURATION_H

#include "common/base/bytes.h"
#include "common/base/err.h"

#define CONFIGURATION_SOCKET  "configuration" /* in the run directory */
#define CONFIGURATION_COPY    'c'
#define CONFIGURATION_REFUSED 'r'

/* Connects to the socket at this path; fatal() on failure. */
int configuration_connect(const char *path);
/* Waits for the answer. On failure, *why is what config_load() would say. */
MUST_CHECK enum err configuration_ask(
    int fd, struct buf *copy, struct buf *why);

#endif
