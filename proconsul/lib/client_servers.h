/*
 * Lets a command ask another server if the first cannot be reached.
 *
 * The `env` of init lists the servers in SERVERS_VARIABLE, as HOST:PORT with
 * blanks between. The list counts only if CONSUL_HTTP_ADDR names one of them,
 * so the token of another cluster never goes there. client_env.h adds the
 * servers that have come since the shell has read that file.
 *
 * Order  a client moves on only until it has sent its first byte of a request.
 *        So no write is repeated, and all requests of a run go to one agent,
 *        unless the command calls call_leave_server()
 * Tests  tests/system/commands/other_servers_test.py,
 *        tests/system/http/cut_off_test.py
 */
#ifndef PROCONSUL_CLIENT_SERVERS_H
#define PROCONSUL_CLIENT_SERVERS_H

#include "client.h"

#define SERVERS_VARIABLE "PROCONSUL_HTTP_SERVERS"

/* Let a new client try the other servers, unless -http-addr was given. */
void client_allow_others(struct client *, const struct client_options *);
/* The agent of this call is of no use at present. Send the next call to the
 * next server of the list, or to the next address of the host's name, and on a
 * new connection, for which a load balancer chooses anew. */
void call_leave_server(struct call *);
/* Returns whether any server can serve the command that has this usage. */
bool command_suits_any_server(const char *usage);

#endif
