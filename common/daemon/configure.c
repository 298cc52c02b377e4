/* Gives a daemon its configuration, at the start and at a reload; see
 * configure.h. */
#include <errno.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/config/config_changes.h"
#include "common/config/config_check.h"
#include "common/config/config_secrets.h"
#include "common/log/log.h"
#include "common/metrics/metrics.h"
#include "configuration.h"
#include "configure.h"
#include "notify.h"

#define LOG_NAME "agent"

static void
log_configure(const struct config *config)
{
	log_set_level(config->log_level);
	log_set_json(config->log_json);
}

/* Only a reader can keep the agent's tokens out of files that all daemons
 * share. It tells daemons by their users, and may mistake catalogd. */
static void
tokens_check(const struct daemon *d)
{
	const struct acl_tokens_keys *k = &d->config->keys.acl.tokens;
	const struct slice all[] = { k->master, k->replication, k->agent,
		k->agent_master, k->default_token };
	bool has_token = false;

	for (size_t i = 0; i < sizeof(all) / sizeof(*all); i++) {
		if (d->id == DAEMON_catalogd &&
		    slice_starts_with(all[i], SLICE(CONFIG_WITHHELD)))
			fatal("the reader of the configuration withholds "
			      "acl.tokens: run catalogd as %s",
			    daemon_user(d->id));
		has_token |= all[i].size > 0;
	}
	if (has_token && d->id != DAEMON_catalogd && d->configuration < 0)
		log_warn(LOG_NAME,
		    "This daemon can read acl.tokens: move them to a file that "
		    "only the flags of catalogd name",
		    "daemon=%s", daemon_name(d->id));
}

/* Without a launcher there may be
 * none, or one for other files, as when only our own unit's flags were changed.
 */
void
configure_connect(struct daemon *d)
{
	const char *path = daemon_run_path(d, CONFIGURATION_SOCKET);
	struct buf copy = { 0 }, why = { 0 };
	enum err err;

	d->configuration = configuration_connect(path);
	if (d->configuration < 0 && d->is_launched)
		fatal("cannot ask for the configuration at %s: %s", path,
		    strerror(errno));
	if (d->configuration < 0 || d->is_launched)
		return;
	err = configuration_ask(
	    d->configuration, configuration_id(d->argc, d->argv), &copy, &why);
	if (err != ERR_OK) {
		log_warn(LOG_NAME,
		    "Reading the configuration as this daemon's own user",
		    "reason=\"%s\"", buf_text(&why));
		close(d->configuration);
		d->configuration = -1;
	}
	buf_deinit(&copy);
	buf_deinit(&why);
}

/* Ask the reader for the files, or read them ourselves if there is none. */
static struct config *
configuration_read(struct daemon *d, struct buf *why)
{
	struct config *config = NULL;
	struct buf copy = { 0 };

	if (d->configuration < 0)
		return (config_load(d->argc, d->argv, why));
	if (configuration_ask(d->configuration,
		configuration_id(d->argc, d->argv), &copy, why) == ERR_OK)
		config =
		    config_load_copy(d->argc, d->argv, buf_slice(&copy), why);
	buf_deinit(&copy);
	return (config);
}

static bool
configuration_renew(struct daemon *d, struct buf *why)
{
	struct config *old = d->config;
	struct config *config = configuration_read(d, why);

	if (config == NULL)
		return (false);
	config_follow(old, config);
	if (config_check_acl(config, why) != ERR_OK ||
	    (d->spec->check != NULL && !d->spec->check(d, config, why)) ||
	    !certificates_load(d, config, why)) {
		config_free(config);
		return (false);
	}
	d->config = config;
	log_configure(config);
	tokens_check(d);
	if (d->spec->reload != NULL)
		d->spec->reload(d, old);
	config_free(old);
	return (true);
}

/* Tell the service manager about a reload. The launcher does not need such
 * notifications, and kills a daemon that sends too many. */
static void
manager_notify(const struct daemon *d, const char *text)
{
	if (!d->is_launched)
		notify_send(d->notify, text);
}

/* Reports the result to the service manager and in our metrics page. */
bool
daemon_reload(struct daemon *d, struct buf *why)
{
	struct buf text = { 0 };
	struct timespec now;
	bool is_done;

	clock_gettime(CLOCK_MONOTONIC, &now);
	buf_printf(&text, "RELOADING=1\nMONOTONIC_USEC=%lld",
	    (long long)now.tv_sec * 1000000 + now.tv_nsec / 1000);
	manager_notify(d, buf_text(&text));
	is_done = configuration_renew(d, why);
	metrics_reloaded(is_done ? NULL : buf_text(why));
	buf_reset(&text);
	buf_put_text(&text, "READY=1\nSTATUS=");
	if (!is_done)
		buf_printf(
		    &text, "Configuration was not read: %s", buf_text(why));
	manager_notify(d, buf_text(&text));
	buf_deinit(&text);
	return (is_done);
}

void
configure_start(struct daemon *d)
{
	struct buf why = { 0 };

	d->config = configuration_read(d, &why);
	if (d->config == NULL || config_check_acl(d->config, &why) != ERR_OK)
		fatal("%s", buf_text(&why));
	log_configure(d->config);
	tokens_check(d);
}
