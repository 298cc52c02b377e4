/*
 * Keeps the servers in the `env` of an enrolled cluster current. `enroll
 * create` knows only the first server, and servers come and go.
 *
 * The file is the `env` beside CONSUL_CACERT, if `enroll` has written it. So a
 * list is used and changed only together with the CA of its own cluster.
 *
 * Tests  tests/system/enroll/enroll_folder_test.py
 */
#ifndef PROCONSUL_CLIENT_ENV_H
#define PROCONSUL_CLIENT_ENV_H

#include "command.h"

/* The two lines that name servers begin like this, and end with a quote. */
#define ENV_ADDRESS "export CONSUL_HTTP_ADDR=\"https://"
#define ENV_SERVERS "export PROCONSUL_HTTP_SERVERS=\""

/* Returns the rest of such a line without its quote, or an empty text. */
struct slice env_value(const char *text, const char *beginning);
/* Returns the servers of both lists, each once. Blanks separate them. */
const char *env_servers_join(struct arena *, struct slice, struct slice);

/* Returns the path of the file, or NULL if flags name another agent or CA. */
const char *env_file_path(struct arena *, const struct client_options *);
/* Returns a list of servers, followed by the further ones of the file. */
const char *env_file_extend(
    struct arena *, const char *list, const struct client_options *);
/* Returns whether the command that has this usage also updates the file. */
bool env_file_suits(const char *usage);
/* If a server has answered run->client, write the present servers into the file
 * at `path`, which may be NULL. A file that cannot be written stays as it is.
 */
void env_file_follow(struct run *, const char *path);

/* The WAN pool forgets a datacenter that is down, but a replacement of secrets
 * must not. So this file beside env lists all that were ever seen, if there are
 * several. */
#define ENV_DATACENTERS "datacenters"

/* Returns their names, with blanks between. */
struct slice env_datacenters(struct arena *, const char *env_path);
/* Add those that run->client knows, and a further one. That and the path may be
 * NULL. */
void env_datacenters_add(
    struct run *, const char *env_path, const char *further);

#endif
