/* Starts gossipd's finder; common/daemon/finding.h has the protocol. */
#ifndef PROCONSUL_FINDER_START_H
#define PROCONSUL_FINDER_START_H

#include "accepted.h"

/* Serve what follows the wish CONFIGURATION_FIND. It does not wait for the
 * look-up. The pipe is lent, and gets the reason if no finder starts. */
void finder_start(const struct accepted *, const char *run_dir,
    struct slice request, int pipe);

#endif
