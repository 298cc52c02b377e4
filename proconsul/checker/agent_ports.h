/* Lists the ports that must be free before the daemons of an agent start. */
#ifndef PROCONSUL_AGENT_PORTS_H
#define PROCONSUL_AGENT_PORTS_H

#include "common/config/config.h"

/* Appends a list of struct agent_port (proconsul/launcher/messages.h). */
void agent_ports_put(const struct config *, struct buf *);

#endif
