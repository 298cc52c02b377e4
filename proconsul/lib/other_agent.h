/*
 * Tells the operator when a command changes the agent of another machine.
 *
 * CONSUL_HTTP_ADDR may name any agent, and the `env` of a cluster names its
 * first server. So `leave` on one server can make another one leave.
 *
 * Tests  tests/system/commands/other_agent_test.py
 */
#ifndef PROCONSUL_OTHER_AGENT_H
#define PROCONSUL_OTHER_AGENT_H

#include "command.h"

/* Returns whether an address, or all addresses of a name, are this machine's. */
bool other_agent_is_own_host(const char *host);
/* Returns whether run->client has the address of another machine. */
bool other_agent_is_elsewhere(struct run *);
/* Print a note with the address of run->client on standard error, unless that
 * address belongs to this machine. No request is sent. */
void other_agent_note(struct run *);
/* Like other_agent_note(), but also ask the agent for its name. Use this only
 * in commands that need agent:write, since an agent logs what it refuses. */
void other_agent_note_named(struct run *);

#endif
