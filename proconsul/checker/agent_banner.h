/* What `consul agent` prints before and after its log; scripts read it. */
#ifndef PROCONSUL_AGENT_BANNER_H
#define PROCONSUL_AGENT_BANNER_H

#include "common/config/config.h"

/* Append the banner before and after the node's ID, which the launcher may
 * have yet to choose. */
void agent_banner_head_put(const struct config *, struct buf *);
void agent_banner_tail_put(const struct config *, struct buf *);
/* Append the fields of the "Stopping server" lines that end the log, a line for
 * each address. */
void agent_listeners_put(const struct config *, struct buf *);

#endif
