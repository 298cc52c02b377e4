/* Finds the faulty part of a refused service or check; see config_blame.h. */
#include <string.h>

#include "common/model/check_fields.h"
#include "config_blame.h"
#include "config_tree.h"

/* The keys of the checks that need an interval: as a list for the rows below,
 * and as words of a hint. */
#define AS_KEY(id, name, ...)  name " "
#define AS_WORD(id, name, ...) name ", "
#define TIMED		       CHECK_PROBES(AS_KEY) "args "
#define TIMED_WORDS	       CHECK_PROBES(AS_WORD) "args"

enum part {
	PART_SERVICE, /* or a sidecar */
	PART_CHECK,
	PART_UPSTREAM,
};

/* Each row counts whose words are in the error. It blames the parts that have
 * one of the keys of `has`, if there are any, and none of `lacks`. */
static const struct row {
	const char *words;
	enum part part;
	const char *has;   /* between blanks; the hint is at the first found */
	const char *lacks; /* between blanks */
	const char *hint;
	const char *needs; /* a further key, or NULL */
} rows[] = {
	/* clang-format off */
	{ "Service name missing", PART_SERVICE, "", "name", "This service has no name. Add name = \"web\"." },
	{ "Missing service name", PART_SERVICE, "", "name", "This service has no name. Add name = \"web\"." },
	{ "Invalid service address", PART_SERVICE, "address", "",
	    "Write an address that clients can reach, or remove the key." },
	{ "Passing must be", PART_SERVICE, "weights.passing", "", "Write a weight from 1 to 65535." },
	{ "Warning must be", PART_SERVICE, "weights.warning", "", "Write a weight from 0 to 65535." },
	{ "DNS Weight must", PART_SERVICE, "weights", "", "Write weights up to 65535." },
	{ "metadata", PART_SERVICE, "meta", "", "meta is set here." },
	{ "tagged address", PART_SERVICE, "tagged_addresses", "", "tagged_addresses is set here." },
	{ "Port must be", PART_SERVICE, "kind", "port", "A service of this kind needs a port. Add one." },
	{ "DestinationServiceName must", PART_SERVICE, "kind", "proxy.destination_service_name",
	    "A proxy needs a block proxy with destination_service_name. Add it." },
	{ "expose.paths", PART_SERVICE, "proxy.expose", "", "proxy.expose is set here." },
	{ "not supported for path", PART_SERVICE, "proxy.expose", "", "proxy.expose is set here." },
	{ "upstreams cannot contain", PART_SERVICE, "proxy.upstreams", "", "proxy.upstreams is set here." },

	{ "destination name cannot", PART_UPSTREAM, "", "destination_name",
	    "This upstream has no destination_name. Add one." },
	{ "bind port cannot be zero", PART_UPSTREAM, "", "local_bind_port local_bind_socket_path",
	    "This upstream has no local_bind_port. Add one." },
	{ "upstream destination type", PART_UPSTREAM, "destination_type", "",
	    "Write \"service\" or \"prepared_query\"." },

	{ "CheckID missing", PART_CHECK, "", "id name", "This check has no name. Add one." },
	{ "ServiceID \"", PART_CHECK, "service_id", "", "Write the id of a service of this agent." },
	{ "Interval must be > 0", PART_CHECK, TIMED, "interval", "This check has no interval. Add interval = \"10s\"." },
	{ "Interval and TTL", PART_CHECK, "ttl", "", "A check takes either ttl or interval. Remove one of them.", "interval" },
	{ "TTL must be > 0", PART_CHECK, "", TIMED "ttl alias_service alias_node",
	    "This check tests nothing. Add " TIMED_WORDS " or ttl." },
	{ "for Alias checks", PART_CHECK, "alias_service alias_node", "",
	    "An alias check takes no ttl, and no test of its own." },
	{ "FailuresBeforeWarning", PART_CHECK, "failures_before_warning", "",
	    "Set failures_before_critical to at least this number." },
	{ "Status for checks", PART_CHECK, "status", "", "Write \"passing\", \"warning\" or \"critical\"." },
	{ "disabled on this agent;", PART_CHECK, "args", "",
	    "This check runs a script. Set enable_local_script_checks = true, and restart the agent." },
	{ "disabled on this agent from", PART_CHECK, "args", "",
	    "This check runs a script. With enable_local_script_checks, the agent takes it from its own files." },
	/* clang-format on */
};

/* How errors name a definition: the name follows these words. */
static const struct {
	const char *words;
	enum part part;
} namings[] = {
	{ "for service ", PART_SERVICE },
	{ "register service \"", PART_SERVICE },
	{ "register check '", PART_CHECK },
};

/* Returns the value of the first of these keys that is set, or NULL. */
static const struct json *
first_find(struct arena *arena, const struct json *part, const char *keys)
{
	while (*keys != '\0') {
		struct slice key = slice(keys, strcspn(keys, " "));
		const struct json *value =
		    config_tree_find(part, arena_text(arena, key));

		if (value != NULL)
			return (value);
		keys += key.size;
		keys += strspn(keys, " ");
	}
	return (NULL);
}

static void
part_blame(struct config_hints *h, enum part kind, const struct json *part,
    const char *error)
{
	for (size_t i = 0; i < COUNT_OF(rows); i++) {
		const struct row *row = &rows[i];
		const struct json *at = part;

		if (row->part != kind || strstr(error, row->words) == NULL)
			continue;
		if (*row->has != '\0')
			at = first_find(h->arena, part, row->has);
		if (at != NULL &&
		    first_find(h->arena, part, row->lacks) == NULL &&
		    (row->needs == NULL ||
			config_tree_find(part, row->needs) != NULL))
			config_hints_add(h, at->line, "%s", row->hint);
	}
}

static void
list_blame(struct config_hints *h, enum part kind, const struct json *list,
    const char *error)
{
	if (list == NULL)
		return;
	for (const struct json *in = list->first; in != NULL; in = in->next)
		part_blame(h, kind, in, error);
}

/* Blames what a service and its sidecar have alike. */
static void
insides_blame(
    struct config_hints *h, const struct json *service, const char *error)
{
	list_blame(h, PART_CHECK, config_tree_find(service, "checks"), error);
	list_blame(h, PART_UPSTREAM,
	    config_tree_find(service, "proxy.upstreams"), error);
}

static void
definition_blame(struct config_hints *h, enum part kind,
    const struct json *definition, const char *error)
{
	const struct json *sidecar =
	    config_tree_find(definition, "connect.sidecar_service");

	part_blame(h, kind, definition, error);
	insides_blame(h, definition, error);
	if (sidecar != NULL)
		insides_blame(h, sidecar, error);
}

void
config_blame_service(
    struct config_hints *h, const struct json *service, const char *error)
{
	definition_blame(h, PART_SERVICE, service, error);
	if (h->count == 0)
		config_hints_add(
		    h, service->line, "The service is defined here.");
}

/* Returns whether a text begins with the name of a definition. A sidecar has
 * the name of its service, unless it is given another. */
static bool
is_named(const char *text, const struct json *definition)
{
	const struct json *value = config_tree_find(definition, "name");
	struct slice name = value != NULL ? value->text : SLICE("");

	if (!slice_starts_with(slice_of_text(text), name))
		return (false);
	text += name.size;
	return (
	    (*text != '\0' && strchr(":\"'", *text) != NULL) ||
	    slice_starts_with(slice_of_text(text), SLICE("-sidecar-proxy")));
}

/* Several definitions may have the name. If no row tells which of them is
 * meant, all are named. */
static void
namesakes_blame(struct config_sources *s, enum part kind, const char *text)
{
	const struct json *list = config_tree_find(
	    s->set, kind == PART_CHECK ? "checks" : "services");
	const struct json *first = list != NULL ? list->first : NULL;
	size_t before = s->hints.count;

	for (const struct json *in = first; in != NULL; in = in->next)
		if (is_named(text, in))
			definition_blame(&s->hints, kind, in, text);
	if (s->hints.count > before)
		return;
	for (const struct json *in = first; in != NULL; in = in->next)
		if (is_named(text, in))
			config_hints_add(&s->hints, in->line,
			    "A %s of this name is defined here.",
			    kind == PART_CHECK ? "check" : "service");
}

bool
config_blame_named(struct config_sources *s, const char *error)
{
	static const char start[] = "service \"";

	if (strncmp(error, start, strlen(start)) == 0) {
		namesakes_blame(s, PART_SERVICE, error + strlen(start));
		return (true);
	}
	for (size_t i = 0; i < COUNT_OF(namings); i++) {
		const char *at = strstr(error, namings[i].words);

		if (at == NULL)
			continue;
		namesakes_blame(
		    s, namings[i].part, at + strlen(namings[i].words));
		return (true);
	}
	return (false);
}
