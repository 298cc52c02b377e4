/* Checks of the log level, node ID and Connect's CA; see config_check.h. */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/base/called.h"
#include "common/base/uuid.h"
#include "common/codec/msgpack.h"
#include "common/log/log.h"
#include "common/model/mesh/ca_settings.h"
#include "config_check.h"
#include "config_check_parts.h"
#include "config_host.h"

/* Returns what is wrong, or NULL. `why` is room for a text that quotes the ID.
 */
static const char *
uuid_mistake(const char *text, char why[64])
{
	static const char form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
	size_t i;

	if (strlen(text) != UUID_TEXT_SIZE)
		return ("uuid string is wrong length");
	for (i = 0; i < UUID_TEXT_SIZE; i++) {
		if ((form[i] == '-') != (text[i] == '-'))
			return ("uuid is improperly formatted");
	}
	for (i = 0; i < UUID_TEXT_SIZE; i++) {
		if (form[i] == '-' || isxdigit((unsigned char)text[i]))
			continue;
		snprintf(why, 64, "encoding/hex: invalid byte: U+%04X '%c'",
		    (unsigned char)text[i], text[i]);
		return (why);
	}
	return (NULL);
}

/* Refuses the file node-id in the data directory. If a power cut has emptied
 * it, a new ID must not replace it: Raft knows a server by its ID alone. */
static void
node_id_file_refuse(
    const struct config *config, const char *mistake, struct buf *why)
{
	const char *folder = config->data_dir;

	if (mistake == NULL) {
		buf_printf(why, "failed to setup node ID: read %s/node-id: %s",
		    folder, strerror(config->node_id_error));
		(void)host_ask(HOST_NODE_ID_ADVICE, folder, why);
		return;
	}
	buf_printf(why,
	    "failed to setup node ID: NodeID in %s/node-id is invalid: %s; "
	    "restore this node's previous ID in that file, or remove the file",
	    folder, mistake);
}

static enum err
node_id_file_check(const struct config *config, struct buf *why)
{
	const char *mistake;
	char reason[64];

	if (*config->data_dir == '\0' || config->node_id_error == ENOENT ||
	    config->node_id_error == ENOTDIR)
		return (ERR_OK); /* node-id will be created */
	mistake = config->node_id_error != 0
		      ? NULL
		      : uuid_mistake(config->node_id, reason);
	if (mistake == NULL && config->node_id_error == 0)
		return (ERR_OK);
	node_id_file_refuse(config, mistake, why);
	return (config->node_id_error == EACCES ? ERR_REFUSED : ERR_INVALID);
}

enum err
config_check_level_and_id(struct config_sources *sources,
    const struct config *config, struct buf *why)
{
	struct slice level = config->keys.log_level;
	enum log_level ignored;
	const char *mistake;
	char reason[64];

	if (!log_level_parse(level, &ignored))
		return (CONFIG_FAIL(sources, why, "log_level", "",
		    "Invalid log level: %.*s. Valid log levels are: [TRACE "
		    "DEBUG INFO WARN ERR ERROR]",
		    SLICE_ARGS(level)));
	if (config->keys.node_id.size > 0 &&
	    (mistake = uuid_mistake(config->node_id, reason)) != NULL)
		return (CONFIG_FAIL(sources, why, "node_id",
		    "Write a UUID, or remove the key.",
		    "failed to setup node ID: specified NodeID is invalid: %s",
		    mistake));
	return (ERR_OK);
}

enum err
config_check_agent(struct config_sources *sources, const struct config *config,
    struct buf *why)
{
	enum err err = config_check_level_and_id(sources, config, why);

	if (err != ERR_OK || config->keys.node_id.size > 0)
		return (err);
	return (node_id_file_check(config, why));
}

static enum err
cluster_id_check(struct check *c, struct slice value)
{
	struct reader rd = reader(value);
	const char *id = arena_text(&c->sources->arena, unpack_raw(&rd));
	const char *path = "connect.ca_config.cluster_id";
	char ignored[64];

	if (rd.has_failed)
		return (REFUSE(
		    c, path, "cluster_id was supplied but was not a string"));
	if (uuid_mistake(id, ignored) != NULL)
		return (REFUSE(c, path,
		    "cluster_id was supplied but was not a valid UUID"));
	return (ERR_OK);
}

/* Consul starts with settings that its CA refuses, and then has no leader. */
enum err
config_check_ca(struct check *c)
{
	const struct connect_keys *k = &c->config->keys.connect;
	struct ca_settings settings;
	struct buf why = {};
	enum err err;

	if (!k->enabled || !c->config->is_server)
		return (ERR_OK);
	if (k->ca_provider.size > 0 && !slice_is(k->ca_provider, "consul"))
		return (CONFIG_FAIL(c->sources, c->why, "connect.ca_provider",
		    ADVICE(
			"Remove it. If the cluster already uses this provider, "
			"first see 'Leaving a CA in Vault' in proconsul help "
			"migrate-vault.md."),
		    "connect.ca_provider \"%.*s\" is not supported by "
		    "proconsul yet: only the built-in provider \"consul\" is "
		    "available",
		    SLICE_ARGS(k->ca_provider)));
	err = ca_settings_read(&k->ca_config, &settings, &why);
	if (err != ERR_OK)
		err = REFUSE(c, "connect.ca_config", "connect.ca_config: %s",
		    buf_text(&why));
	buf_deinit(&why);
	for (size_t i = 0; err == ERR_OK && i < k->ca_config.count; i++)
		if (slice_is(k->ca_config.items[i].key, "cluster_id"))
			err = cluster_id_check(c, k->ca_config.items[i].value);
	return (err);
}
