/*
 * Sums up a process for its row of the summary; see audit.h. User, ports and
 * folders are those that were found. Keys are those that the configuration
 * makes it use, because no memory is searched.
 */
#include <pwd.h>
#include <string.h>
#include <unistd.h>

#include "audit.h"
#include "common/tls/tls_files.h"

#define PORTS 65536

static const char *
word_add(struct arena *arena, const char *list, const char *word)
{
	return (
	    audit_text(arena, "%s%s%s", list, *list != '\0' ? "," : "", word));
}

static const char *
user_text(const struct audit_suite *suite, const struct audit_process *p)
{
	const struct audit_declared *d = &suite->declared[p->subject];
	uint32_t uid = p->threads[0].uids[1];
	const struct passwd *entry;

	if (!d->is_shared && !d->has_volume_user && uid == d->uid)
		return (d->script_user != NULL ? d->script_user : d->row->user);
	entry = getpwuid(uid);
	return (entry != NULL ? audit_text(suite->arena, "%s", entry->pw_name)
			      : audit_text(suite->arena, "%u", uid));
}

/* UDP has no listening state. Its ports are those of TCP, or picked by the
 * kernel for a question. */
static const char *
ports_text(const struct audit_suite *suite, const struct audit_process *p)
{
	const struct audit_declared *d = &suite->declared[p->subject];
	bool *listens = arena_array(suite->arena, PORTS, sizeof(*listens));
	bool has_path = false;
	const char *text = "";

	if (!p->is_open)
		return ("?");
	for (size_t i = 0; i < p->handle_count; i++) {
		const struct audit_socket *s = p->handles[i].socket;

		if (s != NULL && s->is_listening && s->family == AUDIT_TCP)
			listens[s->port % PORTS] = true;
		else if (s != NULL && s->is_listening)
			has_path = p->subject != DAEMON_catalogd;
	}
	for (int port = 0; port < PORTS; port++)
		if (listens[port])
			text = word_add(suite->arena, text,
			    audit_text(suite->arena, "%d", port));
	if (has_path)
		text = word_add(suite->arena, text, "unix");
	if (d->row->network == NET_CONNECT || d->recursor_count > 0)
		text = word_add(suite->arena, text, "out");
	return (*text != '\0' ? text : "-");
}

static const char *
files_text(const struct audit_suite *suite, const struct audit_process *p)
{
	const char *text = "";

	if (p->record_err != ERR_OK)
		return ("?");
	if (p->record.landlock_abi == 0)
		return ("as its user");
	for (size_t i = 0; i < p->record.path_count; i++) {
		const struct powers_path *path = &p->record.paths[i];
		const char *slash = strrchr(path->path, '/');

		if ((path->access & POWERS_WRITE) != 0)
			text = word_add(suite->arena, text,
			    slash != NULL && slash[1] != '\0' ? slash + 1
							      : path->path);
	}
	return (*text != '\0' ? text : "-");
}

static bool
has_gossip_key(const struct audit_suite *suite)
{
	return (suite->config->keys.encrypt.size > 0 ||
		access(audit_text(suite->arena, "%s/serf/local.keyring",
			   suite->data_dir),
		    F_OK) == 0);
}

static bool
has_tls_key(const struct config *c, enum daemon_id id)
{
	unsigned uses = tls_uses_of(c, id);

	for (enum tls_use use = 0; use < TLS_USE_COUNT; use++)
		if ((uses & TLS_BIT(use)) && tls_has_pair(&c->tls[use]))
			return (true);
	return (config_is_issued(c) && (uses != 0 || id == DAEMON_catalogd));
}

static const char *
keys_text(const struct audit_suite *suite, size_t subject)
{
	const struct config *c = suite->config;
	enum daemon_id user = subject == DAEMON_COUNT + HELPER_prober
				  ? DAEMON_healthd
				  : (enum daemon_id)subject;
	const char *text = "";

	if (c == NULL)
		return ("?");
	if (subject == DAEMON_gossipd && has_gossip_key(suite))
		text = "gossip";
	if (subject == AUDIT_FINDER)
		text = "cloud";
	if (user < DAEMON_COUNT && has_tls_key(c, user))
		text = word_add(suite->arena, text, "tls");
#define X(daemon, how)                                      \
	if (subject == DAEMON_##daemon && config_has_ca(c)) \
		text = word_add(suite->arena, text, "ca");
	CA_KEY_HOLDERS(X)
#undef X
	if (subject < DAEMON_COUNT && audit_enroll_is_holder(suite, user))
		text = word_add(suite->arena, text, "enroll");
	return (*text != '\0' ? text : "-");
}

struct audit_brief
audit_brief_of(const struct audit_suite *suite, const struct audit_process *p)
{
	return ((struct audit_brief){
	    .user = user_text(suite, p),
	    .ports = ports_text(suite, p),
	    .files = files_text(suite, p),
	    .keys = keys_text(suite, p->subject),
	});
}
