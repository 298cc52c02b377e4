/* Finds where a refused value was set; see config_blame.h. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/called.h"
#include "config_blame.h"
#include "config_tree.h"
#include "watch_plan.h"

#define PATH_LETTERS	"abcdefghijklmnopqrstuvwxyz0123456789_.[]"
#define ERROR_BYTES_MAX 4096 /* in which each value of a key is sought */
#define SIDECAR		"services.connect.sidecar_service."
#define TLS(key)	key " tls.*." key " "

/* Which of the values of a key an error is about. */
enum match {
	MATCH_ANY,   /* those that it quotes or, if there are none, all */
	MATCH_VALUE, /* only those that it quotes */
	MATCH_TRUE,  /* those that are true */
};

/* The first row counts whose words are in a line of the error. */
static const struct row {
	const char *words;
	const char *paths; /* between blanks; NULL: the line names them */
	enum match match;
	const char *cure; /* "" if the error has it */
} rows[] = {
	/* clang-format off */
	{ "config_entries.bootstrap[", NULL, MATCH_ANY, "" },
	{ "retry_join", NULL, MATCH_ANY, "" },
	{ "Mesh Gateway Mode", "services.proxy.mesh_gateway.mode services.proxy.upstreams.mesh_gateway.mode "
	    SIDECAR "proxy.mesh_gateway.mode " SIDECAR "proxy.upstreams.mesh_gateway.mode", MATCH_VALUE,
	    "Write \"none\", \"local\" or \"remote\"." },
	{ "can't specify an ID", SIDECAR "id", MATCH_ANY, "Remove it." },
	{ "bind_addr cannot be empty", NULL, MATCH_ANY, "Write an IP address." },
	{ "invalid ip address", NULL, MATCH_ANY, "Write an IP address, without a port." },
	{ "invalid port: ", NULL, MATCH_ANY, "Write a number up to 65535, or -1 for none." },
	{ "already configured for", "ports.* addresses.*", MATCH_VALUE, "Give each listener its own port." },
	{ "Advertise address", "advertise_addr", MATCH_ANY, "Write the address at which others reach this agent." },
	{ "Advertise WAN address", "advertise_addr_wan", MATCH_ANY, "Write the address at which others reach this agent." },
	{ "proxy_min_port must", "ports.proxy_min_port ports.proxy_max_port", MATCH_ANY, "" },
	{ "sidecar_min_port must", "ports.sidecar_min_port ports.sidecar_max_port", MATCH_ANY, "" },
	{ "expose_min_port must", "ports.expose_min_port ports.expose_max_port", MATCH_ANY, "" },
	{ "ports.server cannot", "ports.server", MATCH_ANY, "" },
	{ "ports.serf_lan cannot", "ports.serf_lan", MATCH_ANY, "" },
	{ "allow_write_http_from: ", "http_config.allow_write_http_from", MATCH_ANY, "Write a network, such as \"10.0.0.0/8\"." },
	{ "_allowed_cidrs: ", NULL, MATCH_ANY, "Write a network, such as \"10.0.0.0/8\"." },
	{ "by proconsul yet", NULL, MATCH_ANY, "Remove it." },
	{ "DNS address cannot", "addresses.dns", MATCH_ANY, "" },
	{ "recursor address", "recursors", MATCH_ANY, "" },
	{ "recursor template", "recursors", MATCH_ANY, "" },
	{ "DNS Recursors", "recursors", MATCH_ANY, "" },
	{ "Port for segment", "segments", MATCH_ANY, "" },
	{ "Network segments", "segment segments", MATCH_ANY, "Remove it." },
	{ "ui-content-path", "ui_content_path", MATCH_ANY, "" },
	{ "Both the ui and", "ui ui_dir", MATCH_ANY, "" },
	{ "acl_datacenter cannot", "primary_datacenter acl_datacenter", MATCH_ANY, "" },
	{ "info on data_dir", "data_dir", MATCH_ANY, "" },
	{ "valid CA provider", "connect.ca_provider", MATCH_ANY, "Write \"consul\"." },
	{ "cluster_id was", "connect.ca_config.cluster_id", MATCH_ANY, "" },
	{ "file descriptors, but", "limits.http_max_conns_per_client", MATCH_ANY, "" },
	{ "Invalid log level", "log_level", MATCH_ANY, "" },
	{ "specified NodeID", "node_id", MATCH_ANY, "Write a UUID, or remove the key." },
	{ "encrypt has invalid key", "encrypt", MATCH_ANY, "Make a key with proconsul keygen." },
	{ "key size must be", "encrypt", MATCH_ANY, "Make a key with proconsul keygen." },
	{ "Raft: Protocol version", "raft_protocol", MATCH_ANY, "" },
	{ "Protocol version", "protocol", MATCH_ANY, "" },
	{ "default ACL policy", "acl.default_policy acl_default_policy", MATCH_ANY, "Write \"allow\" or \"deny\"." },
	{ "down ACL policy", "acl.down_policy acl_down_policy", MATCH_ANY,
	    "Write \"extend-cache\", \"async-cache\", \"allow\" or \"deny\"." },
	{ "TLSMinVersion", TLS("tls_min_version"), MATCH_ANY, "" },
	{ "CipherSuites is missing", TLS("tls_cipher_suites"), MATCH_ANY, "" },
	{ "VerifyOutgoing set", TLS("verify_outgoing") TLS("verify_server_hostname"), MATCH_TRUE, "Set ca_file, too." },
	{ "VerifyIncoming", TLS("verify_incoming") "verify_incoming_rpc verify_incoming_https", MATCH_TRUE,
	    "It needs ca_file, cert_file and key_file." },
	{ "cert/key pair", TLS("cert_file") TLS("key_file"), MATCH_ANY, "" },
	{ "from CAPath", TLS("ca_path"), MATCH_ANY, "" },
	{ "", NULL, MATCH_ANY, "" },
	/* clang-format on */
};

/* An error that no row explains may quote the name of such a file. */
static const struct row file_row = { "", TLS("ca_file") TLS("ca_path"),
	MATCH_VALUE, "" };

/* A search for the values of one key. */
struct search {
	struct config_hints *hints; /* lent */
	const char *error;
	const char *cure;
	enum match match;
	size_t found;
};

/* Returns whether a word that has been read ends before this text. The address
 * 10.0.0.1 does not end before ":53". */
static bool
is_word_end(const char *rest)
{
	if (*rest != '\0' && strchr(".:/-", *rest) != NULL)
		rest++;
	return (!isalnum((unsigned char)*rest) && *rest != '_');
}

static bool
is_quoted(const char *error, struct slice value)
{
	for (const char *at = error; value.size > 0 && *at != '\0'; at++)
		if ((at == error || !isalnum((unsigned char)at[-1])) &&
		    strnlen(at, value.size) == value.size &&
		    memcmp(at, value.data, value.size) == 0 &&
		    is_word_end(at + value.size))
			return (true);
	return (false);
}

/* Of a value such as "10.0.0.1:99999", an error may quote only the port. */
static bool
is_port_quoted(const char *error, struct slice value)
{
	size_t colon = slice_find(value, ':', 0);

	return (colon != SIZE_MAX &&
		is_quoted(error, slice_tail(value, colon + 1)));
}

static bool
is_meant(const struct search *s, const struct json *value)
{
	switch (s->match) {
	case MATCH_VALUE:
		return (is_quoted(s->error, value->text) ||
			is_port_quoted(s->error, value->text));
	case MATCH_TRUE:
		return (value->kind == JSON_BOOL && value->boolean);
	default:
		return (true);
	}
}

static void
value_blame(struct search *s, struct slice path, const struct json *value)
{
	if (!is_meant(s, value))
		return;
	config_hints_add(s->hints, value->line, "%.*s is set here.%s%s",
	    SLICE_ARGS(path), *s->cure != '\0' ? " " : "",
	    called_text(s->cure));
	s->found++;
}

/* Lists and maps are merged from several files, so their members are blamed. */
static void
members_blame(struct search *s, struct slice path, const struct json *value)
{
	if (value->first == NULL)
		value_blame(s, path, value);
	for (const struct json *in = value->first; in != NULL; in = in->next)
		value_blame(s, path, in);
}

static const struct json *
element_at(const struct json *list, size_t index)
{
	const struct json *element = list->first;

	for (; element != NULL && index > 0; index--)
		element = element->next;
	return (element);
}

/* Follows the `rest` of a path from the tree at `above`, through all elements
 * of lists. An asterisk stands for any key, and the end may be an index. */
static void
path_follow(struct search *s, const struct json *tree, struct slice above,
    const char *rest)
{
	struct slice key = slice(rest, strcspn(rest, ".[ ")), path;
	const struct json *element;

	rest += key.size;
	for (const struct json *in = tree->first; in != NULL; in = in->next) {
		if (tree->kind == JSON_ARRAY) {
			path_follow(s, in, above, rest - key.size);
			continue;
		}
		if (!slice_equal(in->key, key) && !slice_is(key, "*"))
			continue;
		path = arena_printf(s->hints->arena, "%.*s%s%.*s",
		    SLICE_ARGS(above), above.size > 0 ? "." : "",
		    SLICE_ARGS(in->key));
		if (*rest == '.')
			path_follow(s, in, path, rest + 1);
		else if (*rest != '[')
			members_blame(s, path, in);
		else if ((element = element_at(
			      in, strtoul(rest + 1, NULL, 10))) != NULL)
			value_blame(s, path, element);
	}
}

static void
paths_follow(struct search *s, const struct json *set, const char *paths)
{
	while (*paths != '\0') {
		path_follow(s, set, SLICE(""), paths);
		paths += strcspn(paths, " ");
		paths += strspn(paths, " ");
	}
}

/* Returns the keys that a line names: its first word, and in a line such as
 * "'a = true' requires 'b = true'" the other one. */
static const char *
paths_of(struct arena *arena, const char *line)
{
	const char *other = NULL;

	line += strspn(line, "\t* ");
	if (*line == '\'')
		other = strstr(++line, " '");
	other = other != NULL ? other + 2 : "";
	return (arena_text(arena,
	    arena_printf(arena, "%.*s %.*s", (int)strspn(line, PATH_LETTERS),
		line, (int)strspn(other, PATH_LETTERS), other)));
}

static void
row_blame(struct config_sources *sources, const struct row *row,
    const char *line, const char *error)
{
	struct search s = { &sources->hints, error, row->cure,
		row->match == MATCH_ANY ? MATCH_VALUE : row->match };
	const char *paths =
	    row->paths != NULL ? row->paths : paths_of(&sources->arena, line);

	paths_follow(&s, sources->set, paths);
	if (s.found > 0 || row->match != MATCH_ANY)
		return;
	s.match = MATCH_ANY;
	paths_follow(&s, sources->set, paths);
}

static void
lines_blame(struct config_sources *sources, const char *error)
{
	char *rest = arena_text(&sources->arena, slice_of_text(error));

	while (rest != NULL) {
		const char *line = strsep(&rest, "\n");
		const struct row *row = rows;

		while (strstr(line, row->words) == NULL)
			row++;
		if (*row->words != '\0' || !config_blame_named(sources, line))
			row_blame(sources, row, line, error);
	}
	if (sources->hints.count == 0)
		row_blame(sources, &file_row, "", error);
}

void
config_blame(struct config_sources *sources, struct buf *why)
{
	if (sources->set != NULL && sources->hints.count == 0) {
		const char *text = buf_text(why);
		const char *error = arena_text(&sources->arena,
		    slice(text, strnlen(text, ERROR_BYTES_MAX)));

		/* The faults of one service may fill several lines. */
		if (strncmp(error, "service \"", 9) == 0)
			(void)config_blame_named(sources, error);
		else
			lines_blame(sources, error);
	}
	/* A key that is missing has no line, but may be in a skipped file. */
	if (sources->hints.count == 0 && slice_starts_with(buf_slice(why),
					     SLICE("data_dir cannot be empty")))
		config_hints_put(&sources->skipped, why);
	config_hints_put(&sources->hints, why);
}

/* A watch has no name, so find the faulty one by reading all again. */
static void
watch_blame(struct config_sources *sources, const struct config *config,
    const char *error)
{
	const struct json *list = config_tree_find(sources->set, "watches");
	const struct json *watch = NULL;
	struct buf reason = { 0 };
	struct watch_plans plans;

	if (list != NULL && config->keys.watches.count == list->count &&
	    watch_plans_read(config, &sources->arena, &plans, &reason) !=
		ERR_OK &&
	    strstr(error, buf_text(&reason)) != NULL)
		watch = element_at(list, plans.count - (plans.count > 0));
	if (watch != NULL)
		config_hints_add(
		    &sources->hints, watch->line, "The watch is defined here.");
	buf_deinit(&reason);
}

void
config_blame_loaded(const struct config *config, int argc, char **argv,
    const struct slice *copy, struct buf *why)
{
	struct config_sources sources;
	struct config_flags flags;
	struct buf ignored = { 0 };

	config_sources_init(&sources);
	sources.copy = copy;
	if (config_flags_read(argc, argv, &sources.arena, &flags, &ignored) ==
		ERR_OK &&
	    config_sources_read(&sources, &flags, &ignored) == ERR_OK) {
		watch_blame(&sources, config, buf_text(why));
		config_blame(&sources, why);
	}
	config_sources_deinit(&sources);
	buf_deinit(&ignored);
}
