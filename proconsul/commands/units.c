/* Finds out whether a command's target is the local agent under systemd; see
 * units.h. */
#include <string.h>
#include <unistd.h>

#include "common/codec/secret.h"
#include "common/daemon/starting.h"
#include "invocation.h"
#include "proconsul/audit/audit.h"
#include "proconsul/launcher/accepted.h"
#include "proconsul/launcher/daemon_process.h"
#include "proconsul/lib/client_target.h"
#include "proconsul/lib/command.h"
#include "proconsul/lib/kept_trust.h"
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

/* Returns the number of httpd's flags, or -1 unless httpd is ready. */
static int
arguments_read(struct run *run, const char *run_dir, char ***argv)
{
	struct daemon_process httpd;
	struct buf ignored = { 0 };
	int argc = -1;

	*argv = arena_array(&run->arena, ARGUMENTS_MAX + 1, sizeof(**argv));
	if (daemon_process_open(&httpd, run_dir, DAEMON_httpd, &ignored) ==
		ERR_OK &&
	    !starting_is_under_way(run_dir, DAEMON_httpd))
		argc = audit_arguments_read(
		    &run->arena, httpd.pid, *argv, ARGUMENTS_MAX);
	daemon_process_close(&httpd);
	buf_deinit(&ignored);
	return (argc);
}

struct config *
units_config_at(struct run *run, const char *run_dir)
{
	char **argv;
	int argc = arguments_read(run, run_dir, &argv);

	if (argc >= 0)
		return (invocation_accepted(run_dir, argc, argv, &run->why));
	buf_put_text(&run->why, "httpd is not ready");
	return (NULL);
}

/* Any user may listen on the port while httpd does not, and must not be sent a
 * token of the configuration. So httpd has to be ready, and to have the port.
 */
struct config *
units_config(struct run *run)
{
	struct config *config = NULL;
	struct buf ignored = { 0 };
	char **argv;
	int argc;

	if (geteuid() != 0 || !is_anonymous_here(run))
		return (NULL);
	if ((argc = arguments_read(run, UNITS_RUN_DIR, &argv)) >= 0)
		config =
		    invocation_accepted(UNITS_RUN_DIR, argc, argv, &ignored);
	buf_deinit(&ignored);
	if (config != NULL && listens_here(config))
		return (config);
	config_free(config);
	return (NULL);
}

/* A client's configuration keeps the token that `enroll replace` has retired.
 */
static struct slice
dns_token_of(const struct config *config, struct arena *arena)
{
	struct kept_trust kept = kept_trust_read(config->data_dir, arena);
	struct slice configured = config->keys.acl.tokens.dns;

	return (trust_retires_token(&kept.trust, configured)
		    ? slice_or(kept.dns_token, configured)
		    : configured);
}

bool
units_lend_token(struct run *run)
{
	struct config *config = units_config(run);
	bool has_token =
	    config != NULL && config->keys.acl.tokens.dns.size > 0 &&
	    client_set_token(run->client,
		arena_text(&run->arena, dns_token_of(config, &run->arena)),
		&run->why) == ERR_OK;

	config_free(config);
	return (has_token);
}

/* Files that cannot be read count as changed, as they do for the reader. */
bool
units_compare_files(struct run *run, const char *run_dir, bool *have_changed)
{
	struct buf files = { 0 }, ignored = { 0 };
	struct invocation invocation;
	struct accepted a;
	bool has_record;
	char **argv;
	int argc = arguments_read(run, run_dir, &argv);

	if (argc < 0)
		return (false);
	invocation = invocation_of(argc, argv, &run->arena);
	accepted_peek(&a, run_dir, &invocation);
	has_record = a.has_files;
	if (has_record)
		*have_changed = config_copy(DAEMON_COUNT, argc, argv, &files,
				    &ignored) != ERR_OK ||
				!slice_equal(buf_slice(&files), a.files);
	accepted_close(&a);
	secret_wipe(&files);
	buf_deinit(&ignored);
	return (has_record);
}

bool
units_need_root(struct run *run)
{
	return (geteuid() != 0 && is_anonymous_here(run));
}
