/*
 * What the commands `config`, `intention` and `connect` share.
 *
 * Source  docs/consul/connect.md 14
 * Tests   tests/compat/cli_connect.py
 */
#ifndef PROCONSUL_MESH_H
#define PROCONSUL_MESH_H

#include "proconsul/lib/doc.h"

struct mesh_options {
	struct client_options client;
	const char *kind, *name, *file, *filter;
	bool is_cas;
	uint64_t modify_index;
	bool allows, denies, has_files, replaces, by_source, by_destination;
	struct flag_list meta;
	const char *gateway, *service, *protocol;
	int64_t port;
	struct flag_list hosts;
};

/* clang-format off */
#define MESH_FLAG(kind, name, member, value, help) \
	{ name, FLAG_##kind, offsetof(struct mesh_options, member), value, help }

/* Define a function of commands.h. Its arguments are the fields of its spec. */
#define MESH_COMMAND(function, ...)                                            \
	static const struct command_spec function##_spec = { __VA_ARGS__ };    \
	int                                                                    \
	function(int argc, char **argv)                                        \
	{                                                                      \
		struct mesh_options options = { .kind = "", .name = "",        \
		    .file = "", .filter = "", .gateway = "",                   \
		    .service = "", .protocol = "tcp" };                        \
                                                                               \
		return (command_main(&function##_spec, argc, argv, &options)); \
	}
#define MESH_FLAGS(...)                                                        \
	(const struct flag[]){ CLIENT_FLAGS(mesh_options),                     \
	    SERVER_FLAGS(mesh_options), ##__VA_ARGS__, FLAGS_END }
/* clang-format on */

/* These return NULL or false on failure, and set run->why. */

/* Set an intention's "Source" or "Destination" to NAME or NAMESPACE/NAME. */
bool intention_set_side(
    struct run *, struct json *, const char *side, const char *target);
/* Returns the stored intention with the same two sides, or null. */
const struct json *intention_stored(struct run *, const struct json *);
/* Write an intention in place of `stored`, or as a new one if that is null. */
bool intention_store(
    struct run *, const struct json *, const struct json *stored);
/* Write a configuration entry, unless `cas` is given and is not its index.
 * Returns the answer, true or false. */
const struct json *entry_store(
    struct run *, struct slice body, const char *cas);
/* Returns the ID of the agent's only proxy for the service with this ID. */
const char *sidecar_find(struct run *, const char *service_id);

#endif
