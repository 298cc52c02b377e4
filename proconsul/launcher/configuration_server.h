/*
 * Gives daemons the files of the configuration, which need to be readable only
 * for this process; see common/daemon/configuration.h.
 *
 * The files are those that the agent's own flags name. A daemon cannot ask for
 * others. The kernel tells which daemon asks: each gets only its own tokens
 * (config_secrets.h), and only those that use TLS get its key (tls_reader.h).
 */
#ifndef PROCONSUL_CONFIGURATION_SERVER_H
#define PROCONSUL_CONFIGURATION_SERVER_H

#include "children.h"
#include "common/base/bytes.h"
#include "common/base/err.h"

struct configuration_server {
	int listener; /* owned */
	int events;   /* owned; readable when there is something to do */
};

/* Listens in the run directory, for the launcher's own user only. */
MUST_CHECK enum err configuration_listen(
    struct configuration_server *, const char *run_dir, struct buf *why);
/* Accepts new daemons, and answers a limited number of requests. */
void configuration_serve(
    const struct configuration_server *, struct children *);
/* Answers the request that waits on the connection of this daemon; DAEMON_COUNT
 * stands for any other process. `argv` has the flags of the agent. Returns
 * false if the connection is over. */
bool configuration_answer(int fd, enum daemon_id, int argc, char **argv);

#endif
