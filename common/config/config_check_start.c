/*
 * Checks that Consul makes only when the parts of its agent start, after the
 * banner; see config_check.h.
 *
 * Stand-ins for secrets pass, because a daemon may advise running `proconsul
 * setup` with its own flags, which have them.
 */
#include <string.h>

#include "common/base/base64.h"
#include "common/codec/json.h"
#include "config_check.h"
#include "config_host.h"
#include "config_secrets.h"
#include "watch_plan.h"

#define GOSSIP_PROTOCOL_MIN 2
#define GOSSIP_PROTOCOL_MAX 3
#define RAFT_PROTOCOL_MAX   3

bool
config_has_keyring(const struct config *config)
{
	if (*config->data_dir == '\0' || config->keys.disable_keyring_file)
		return (false);
	return (host_check(HOST_KEYRING, config->data_dir) == 0);
}

static enum err
check_key(const struct config *config, struct buf *why)
{
	struct buf key = { 0 };
	size_t size;

	if (config->keys.encrypt.size == 0 || config_has_keyring(config) ||
	    slice_starts_with(config->keys.encrypt, SLICE(CONFIG_WITHHELD_KEY)))
		return (ERR_OK);
	/* config_check() has refused invalid base64. */
	if (base64_decode(config->keys.encrypt, &key) != ERR_OK)
		buf_reset(&key);
	size = key.size;
	buf_deinit(&key);
	if (size == 16 || size == 24 || size == 32)
		return (ERR_OK);
	return (FAIL(why, ERR_INVALID,
	    "Failed to configure keyring: Invalid key: key size "
	    "must be 16, 24 or 32 bytes"));
}

/* Checks the version of the gossip protocol; 0 stands for the default. */
static enum err
check_protocol(const struct config *config, struct buf *why)
{
	int64_t version = config->keys.protocol;

	if (version == 0 ||
	    (version >= GOSSIP_PROTOCOL_MIN && version <= GOSSIP_PROTOCOL_MAX))
		return (ERR_OK);
	return (FAIL(why, ERR_INVALID,
	    "Failed to start Consul %s: Protocol version '%lld' too %s. Must "
	    "be in range: [%d, %d]",
	    config->is_server ? "server" : "client", (long long)version,
	    version < GOSSIP_PROTOCOL_MIN ? "low" : "high", GOSSIP_PROTOCOL_MIN,
	    GOSSIP_PROTOCOL_MAX));
}

static enum err
check_raft_protocol(const struct config *config, struct buf *why)
{
	int64_t version = config->keys.raft_protocol;

	if (!config->is_server ||
	    (version >= 0 && version <= RAFT_PROTOCOL_MAX))
		return (ERR_OK);
	return (FAIL(why, ERR_INVALID,
	    "Failed to start Consul server: Failed to start Raft: Protocol "
	    "version %lld must be >= 1 and <= %d",
	    (long long)version, RAFT_PROTOCOL_MAX));
}

/* Refuses to turn off the ports serf_lan and server, without which Consul
 * crashes. */
static enum err
check_ports(const struct config *config, struct buf *why)
{
	bool has_lan = config->serf_lan_port > 0;

	if (has_lan && config->server_port > 0)
		return (ERR_OK);
	return (FAIL(why, ERR_INVALID,
	    "Failed to start Consul %s: ports.%s cannot be off",
	    config->is_server ? "server" : "client",
	    has_lan ? "server" : "serf_lan"));
}

enum err
config_check_acl(const struct config *config, struct buf *why)
{
	struct slice word = config->keys.acl.default_policy;
	const char *which = "default";

	if (!config->keys.acl.enabled)
		return (ERR_OK);
	if (slice_is(word, "allow") || slice_is(word, "deny")) {
		word = config->keys.acl.down_policy;
		which = "down";
		if (slice_is(word, "allow") || slice_is(word, "deny") ||
		    slice_is(word, "extend-cache") ||
		    slice_is(word, "async-cache"))
			return (ERR_OK);
	}
	return (FAIL(why, ERR_INVALID, "Unsupported %s ACL policy: %.*s", which,
	    SLICE_ARGS(word)));
}

static enum err
check_acl(const struct config *config, struct buf *why)
{
	struct buf reason = { 0 };

	if (config_check_acl(config, &reason) == ERR_OK)
		return (ERR_OK);
	buf_printf(why, "Failed to start Consul %s: %s",
	    config->is_server ? "server" : "client", buf_text(&reason));
	buf_deinit(&reason);
	return (ERR_INVALID);
}

static bool
has_withheld_watch(const struct config *config)
{
	struct buf bytes = { 0 };
	bool is_found;

	for (size_t i = 0; i < config->keys.watches.count; i++)
		type_encode(
		    &any_map_keys_type, &config->keys.watches.items[i], &bytes);
	is_found =
	    bytes.size > 0 && memmem(bytes.data, bytes.size, CONFIG_WITHHELD,
				  strlen(CONFIG_WITHHELD)) != NULL;
	buf_deinit(&bytes);
	return (is_found);
}

static enum err
check_watches(const struct config *config, struct buf *why)
{
	struct watch_plans plans;
	struct arena arena;
	enum err err;

	if (has_withheld_watch(config))
		return (ERR_OK);
	arena_init(&arena);
	err = watch_plans_read(config, &arena, &plans, why);
	arena_deinit(&arena);
	return (err);
}

enum err
config_check_start(const struct config *config, struct buf *why)
{
	enum err err = check_key(config, why);

	if (err == ERR_OK)
		err = check_protocol(config, why);
	if (err == ERR_OK)
		err = check_ports(config, why);
	if (err == ERR_OK)
		err = check_acl(config, why);
	if (err == ERR_OK)
		err = check_raft_protocol(config, why);
	if (err == ERR_OK)
		err = check_watches(config, why);
	return (err);
}
