/* Finds out whether a command asks the agent of the units; see units.h. */
#include <string.h>
#include <unistd.h>

#include "common/daemon/starting.h"
#include "proconsul/audit/audit.h"
#include "proconsul/launcher/accepted.h"
#include "proconsul/launcher/daemon_process.h"
#include "proconsul/lib/client_target.h"
#include "proconsul/lib/command.h"
#include "status.h"
#include "units.h"

#define ARGUMENTS_MAX 4096
#define LOCAL_HOST    "127.0.0.1"
#define LOCAL_PORT    8500

static bool
is_anonymous_here(struct run *run)
{
	const struct client_target *t = client_target_of(run->client);
	const char *local = run_printf(run, LOCAL_HOST ":%d", LOCAL_PORT);

	return (*t->token == '\0' && !t->is_https && *t->prefix == '\0' &&
		strcmp(t->host, local) == 0 &&
		access(UNITS_RUN_DIR, X_OK) == 0);
}

static bool
listens_here(const struct config *config)
{
	const struct config_addresses *all = &config->http_addresses;

	for (size_t i = 0; i < all->count; i++)
		if (strcmp(all->text[i], LOCAL_HOST) == 0 ||
		    strcmp(all->text[i], "0.0.0.0") == 0)
			return (config->http_port == LOCAL_PORT);
	return (false);
}

/* Any user may listen on the port while httpd does not, and must not be sent a
 * token of the configuration. So httpd has to be ready, and to have the port.
 */
struct config *
units_config(struct run *run)
{
	struct config *config = NULL;
	struct daemon_process httpd;
	struct buf ignored = { 0 };
	char **argv;
	int argc = -1;

	if (geteuid() != 0 || !is_anonymous_here(run))
		return (NULL);
	argv = arena_array(&run->arena, ARGUMENTS_MAX + 1, sizeof(*argv));
	if (daemon_process_open(
		&httpd, UNITS_RUN_DIR, DAEMON_httpd, &ignored) == ERR_OK &&
	    !starting_is_under_way(UNITS_RUN_DIR, DAEMON_httpd))
		argc = audit_arguments_read(
		    &run->arena, httpd.pid, argv, ARGUMENTS_MAX);
	daemon_process_close(&httpd);
	if (argc >= 0)
		config = accepted_load(UNITS_RUN_DIR, argc, argv, &ignored);
	buf_deinit(&ignored);
	if (config != NULL && listens_here(config))
		return (config);
	config_free(config);
	return (NULL);
}

bool
units_need_root(struct run *run)
{
	return (geteuid() != 0 && is_anonymous_here(run));
}
