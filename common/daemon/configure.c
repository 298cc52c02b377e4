/* Gives a daemon its configuration, at the start and at a reload; see
 * configure.h. */
#include <ctype.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "pending_keys.h"
#include "common/codec/secret.h"
#include "common/config/config_changes.h"
#include "common/config/config_check.h"
#include "common/config/config_secrets.h"
#include "common/log/log.h"
#include "common/metrics/metrics.h"
#include "common/metrics/metrics_read.h"
#include "condition_sync.h"
#include "configuration.h"
#include "configure.h"
#include "configure_blame.h"
#include "notify.h"

#define LOG_NAME       "agent"
#define HINT_BYTES_MAX (METRICS_WHY_MAX - 32) /* leaves room for the error */

static struct {
	bool is_accepted;
	uint64_t hash;	    /* of the accepted files in use */
	struct buf refusal; /* from the start until configure_show() */
	struct buf awaited; /* likewise */
	bool may_be_behind;
	uint64_t last_refusal; /* its hash */
	struct arena pinned;   /* never freed; see config_changes.h */
} in_use;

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
		k->agent_master, k->default_, k->dns,
		k->config_file_service_registration };
	const struct enroll_keys *e = &d->config->keys.enroll;
	bool has_token = false;

	if (d->id == DAEMON_catalogd &&
	    (slice_starts_with(e->secret, SLICE(CONFIG_WITHHELD)) ||
		slice_starts_with(e->ca_key, SLICE(CONFIG_WITHHELD))))
		fatal("catalogd runs as a user who is not allowed to receive "
		      "the enroll secrets: run catalogd as %s",
		    daemon_user(d->id));
	for (size_t i = 0; i < COUNT_OF(all); i++) {
		if (d->id == DAEMON_catalogd &&
		    slice_starts_with(all[i], SLICE(CONFIG_WITHHELD)))
			fatal("catalogd runs as a user who is not allowed to "
			      "receive acl.tokens: run catalogd as %s",
			    daemon_user(d->id));
		has_token |= all[i].size > 0;
	}
	if (has_token && d->id != DAEMON_catalogd && d->configuration < 0)
		log_warn(LOG_NAME,
		    "This daemon can read acl.tokens, which only catalogd "
		    "needs: to protect the tokens, move them to a "
		    "configuration file that is passed only to catalogd",
		    "");
}

/* Fill *state, which is lent by *answer and empty if there is no reader. A
 * reader that is too old ends the daemon, before that has touched any data. */
static enum err
state_ask(const struct daemon *d, struct buf *answer,
    struct configuration_state *state, struct buf *why)
{
	struct buf request = {};
	enum err err;

	*state = (struct configuration_state){};
	if (d->configuration < 0)
		return (ERR_OK);
	configuration_request_put(configuration_id(d->argc, d->argv),
	    CONFIGURATION_ACCEPTED, SLICE(""), &request);
	err = configuration_request(
	    d->configuration, buf_slice(&request), answer, answer);
	buf_deinit(&request);
	err = configuration_reader_check(err, buf_slice(answer), why);
	if (err == ERR_REFUSED)
		fatal("%s", buf_text(why));
	if (err == ERR_OK)
		*state = configuration_state_of(buf_slice(answer));
	return (err);
}

/* The reader tells daemons by their users, and so withholds the secrets of one
 * that runs as another's. tokens_check() deals with catalogd. */
static bool
is_mistaken(const struct daemon *d, const struct configuration_state *state,
    struct buf *why)
{
	if (d->id == DAEMON_catalogd ||
	    !config_secrets_are_missing(state->files, d->id))
		return (false);
	buf_printf(why,
	    "this daemon runs as a user who is not allowed to receive its "
	    "secrets: run %s as %s",
	    daemon_name(d->id), daemon_user(d->id));
	return (true);
}

/* Without a launcher there may be no reader, or one for other files, as when
 * only our own unit's flags were changed. */
void
configure_connect(struct daemon *d)
{
	const char *path = daemon_run_path(d, CONFIGURATION_SOCKET);
	struct buf answer = {}, why = {};
	struct configuration_state state;

	d->configuration = configuration_connect(path);
	if (d->configuration < 0 && d->is_launched)
		fatal("cannot request the configuration from the `proconsul` "
		      "process that started this daemon, at %s: %s",
		    path, strerror(errno));
	if (d->configuration < 0 || d->is_launched)
		return;
	if (state_ask(d, &answer, &state, &why) != ERR_OK ||
	    is_mistaken(d, &state, &why)) {
		log_warn(LOG_NAME,
		    "Could not get the configuration from the parent process. "
		    "This daemon reads the files itself, which fails if its "
		    "user "
		    "may not read them",
		    "reason=\"%s\"", buf_text(&why));
		close(d->configuration);
		d->configuration = -1;
	}
	secret_wipe(&answer);
	buf_deinit(&why);
}

/* Ask the reader for the files as they are now, or read them ourselves if there
 * is none. */
static struct config *
configuration_read(struct daemon *d, struct buf *why)
{
	struct config *config = NULL;
	struct buf copy = {};

	if (d->configuration < 0)
		return (config_load(d->argc, d->argv, why));
	if (configuration_ask(d->configuration,
		configuration_id(d->argc, d->argv), &copy, why) == ERR_OK)
		config =
		    config_load_copy(d->argc, d->argv, buf_slice(&copy), why);
	secret_wipe(&copy);
	return (config);
}

static void
state_note(const struct configuration_state *state)
{
	in_use.is_accepted = state->has_files;
	in_use.hash = slice_hash(state->files);
}

bool
configure_is_accepted(void)
{
	return (in_use.is_accepted);
}

/* --- Reloads. --- */

bool
configure_uses(struct slice files)
{
	return (slice_hash(files) == in_use.hash);
}

bool
configure_may_be_behind(void)
{
	return (in_use.may_be_behind);
}

bool
configure_note_news(const struct configuration_state *state)
{
	uint64_t before = in_use.last_refusal;

	in_use.last_refusal = slice_hash(state->refusal);
	return (!configure_uses(state->files) || in_use.last_refusal != before);
}

bool
configure_apply(struct daemon *d, struct config *config,
    const struct configuration_state *state,
    const struct certificates_answer *answer, struct buf *why)
{
	const struct config *old = d->config;

	if (config_check_acl(NULL, config, why) != ERR_OK ||
	    (d->spec->check != NULL && !d->spec->check(d, config, why)) ||
	    certificates_load(d, config, answer, why) != ERR_OK) {
		if (state->has_files || d->configuration < 0)
			configure_blame(config, d->argc, d->argv,
			    state->has_files ? &state->files : NULL, why);
		return (false);
	}
	d->config = config;
	state_note(state);
	log_configure(config);
	condition_sync_configure(d);
	tokens_check(d);
	pending_keys_show(d, state->awaited);
	if (d->spec->reload != NULL)
		d->spec->reload(d, old);
	return (true);
}

/* The launcher does not need such notifications, and kills a daemon that sends
 * too many. */
void
configure_notify(const struct daemon *d, const char *text)
{
	if (!d->is_launched)
		notify_send(d->notify, text);
}

/* Append the error and its first hint as one line. If the metrics page lacks
 * room for both, the error is cut after a word. */
static void
summary_put(const char *why, struct buf *out)
{
	struct slice error = slice_of_text(why);
	struct slice hint = config_hints_take(&error);
	size_t end = hint.size > 0 ? slice_find(hint, '\n', 1) : 0;

	if (end != SIZE_MAX)
		hint = slice_head(hint, end);
	for (size_t i = 0; i < error.size; i++)
		if (!isspace(error.data[i]))
			buf_put_u8(out, error.data[i]);
		else if (i + 1 < error.size && !isspace(error.data[i + 1]))
			buf_put_u8(out, ' ');
	if (hint.size == 0 || hint.size > HINT_BYTES_MAX)
		return;
	if (out->size + hint.size + strlen(";") >= METRICS_WHY_MAX) {
		size_t blank;

		out->size = METRICS_WHY_MAX - hint.size - sizeof("...;");
		if ((blank = slice_find_last(buf_slice(out), ' ')) != SIZE_MAX)
			out->size = blank + 1;
		buf_put_text(out, "...");
	}
	buf_printf(out, "; %.*s", SLICE_ARGS(slice_tail(hint, 1)));
}

/* More users can read the metrics page than the log, so it gets a summary. */
void
configure_result_show(
    const struct daemon *d, const char *why, const char *notice)
{
	struct buf text = {}, reason = {};

	buf_printf(&text, "%sSTATUS=", notice);
	if (why != NULL) {
		summary_put(why, &reason);
		buf_printf(
		    &text, "Configuration was not read: %s", buf_text(&reason));
	}
	metrics_reloaded(why != NULL ? buf_text(&reason) : NULL);
	configure_notify(d, buf_text(&text));
	buf_deinit(&text);
	buf_deinit(&reason);
}

/* --- The start. --- */

/* A daemon that has a reader cannot open the files to find hints. So those of
 * the reader count, if it has refused the files for the same reason. */
void
configure_fatal(const struct daemon *d, struct buf *why)
{
	struct slice refusal = buf_slice(&in_use.refusal), own = buf_slice(why);
	struct slice hints = config_hints_take(&refusal);

	if (config_hints_take(&own).size > 0)
		fatal("%s", buf_text(why));
	if (d->configuration < 0 && d->config != NULL)
		configure_blame(d->config, d->argc, d->argv, NULL, why);
	else if (hints.size > 0 && slice_ends_with(refusal, own))
		buf_put_slice(why, hints);
	fatal("%s", buf_text(why));
}

void
configure_start(struct daemon *d)
{
	struct buf answer = {}, why = {};
	struct configuration_state state;

	if (state_ask(d, &answer, &state, &why) != ERR_OK)
		fatal("%s", buf_text(&why));
	d->config = state.has_files ? configuration_state_load(
					  &state, d->argc, d->argv, &why)
				    : configuration_read(d, &why);
	buf_put_slice(&in_use.refusal, state.refusal);
	if (d->config == NULL ||
	    config_check_acl(NULL, d->config, &why) != ERR_OK)
		configure_fatal(d, &why);
	config_move_pinned(d->config, &in_use.pinned);
	state_note(&state);
	in_use.may_be_behind = state.is_reading;
	in_use.last_refusal = slice_hash(state.refusal);
	buf_put_slice(&in_use.awaited, state.awaited);
	secret_wipe(&answer);
	log_configure(d->config);
	condition_sync_configure(d);
	tokens_check(d);
}

void
configure_show(struct daemon *d)
{
	pending_keys_show(d, buf_slice(&in_use.awaited));
	buf_deinit(&in_use.awaited);
	if (!in_use.is_accepted)
		return; /* the refusal is for configure_fatal() */
	if (in_use.refusal.size > 0)
		configure_result_show(d, buf_text(&in_use.refusal), "");
	buf_deinit(&in_use.refusal);
}
