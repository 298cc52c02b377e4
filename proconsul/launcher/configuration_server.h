/*
 * Gives daemons the files of the configuration, which need to be readable only
 * for this process; see common/daemon/configuration.h.
 *
 * The files are those that the agent's own flags name. A daemon cannot ask for
 * others.
 */
#ifndef PROCONSUL_CONFIGURATION_SERVER_H
#define PROCONSUL_CONFIGURATION_SERVER_H

#include "common/base/bytes.h"
#include "common/base/err.h"

struct configuration_server {
	int listener; /* owned */
	int events;   /* owned; readable when there is something to do */
};

/* Listens in the run directory, for the launcher's own user only. */
MUST_CHECK enum err configuration_listen(
    struct configuration_server *, const char *run_dir, struct buf *why);
/* Accepts new daemons, and answers a limited number of requests. `argv` has the
 * flags of the agent. */
void configuration_serve(
    const struct configuration_server *, int argc, char **argv);
/* Answers the request that waits on one connection. Returns false if the
 * connection is over. */
bool configuration_answer(int fd, int argc, char **argv);

#endif
