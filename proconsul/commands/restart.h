/* Restarts single daemons of this machine, under any supervisor. */
#ifndef PROCONSUL_RESTART_H
#define PROCONSUL_RESTART_H

#include "common/base/wiring.h"
#include "proconsul/lib/command.h"

/* In a set of daemons, which has the bit 1 << id for each. */
#define RESTART_WHOLE_AGENT (1U << DAEMON_COUNT)

/* Returns the set of daemons that need a restart for the settings of their last
 * reload, and appends the causes. */
unsigned restart_awaited(struct run *, const char *run_dir, struct buf *causes);
/* Print a warning with those causes, if there are any. */
void restart_awaited_warn(struct run *, const char *run_dir);
/* Restart a set of daemons, each when the one before is ready. Returns an exit
 * status. */
int restart_daemons(struct run *, const char *run_dir, unsigned daemons,
    struct duration timeout);

#endif
