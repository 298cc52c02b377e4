/* `config`: writes, reads and deletes configuration entries. */
#include "common/config/hcl.h"
#include "common/model/entry.h"
#include "mesh.h"

#define NO_AGENT    "Error connect to Consul agent"
#define UNDECODABLE "Failed to decode config entry input"

/* --- Writing. --- */

const struct json *
entry_store(struct run *run, struct slice body, const char *cas)
{
	struct request request;

	request_init(&request, &run->arena, "PUT", "/v1/config");
	request.body = body;
	if (cas != NULL)
		request_param(&request, "cas", cas);
	return (run_get(run, &request));
}

/* Returns HCL or JSON as a tree, if it is an entry. Else NULL and run->why. */
static const struct json *
entry_parse(struct run *run, const char *text, struct config_entry *entry)
{
	char why[JSON_WHY_MAX];
	struct json *tree;
	bool is_json = text[strspn(text, " \t\r\n")] == '{';
	enum err err;

	if (is_json)
		err = json_parse_all(
		    slice_of_text(text), &run->arena, &tree, why);
	else
		err = hcl_parse(slice_of_text(text), &run->arena, &tree, why);
	if (err != ERR_OK)
		buf_printf(&run->why, UNDECODABLE ": %s", why);
	else
		err = entry_from_json(tree, &run->arena, entry, &run->why);
	if (err == ERR_OK && !is_json &&
	    hcl_may_hide_lines(slice_of_text(text)))
		say_error("Warning: the lines end in CR alone, so a comment "
			  "hides all that follows: save the entry with LF");
	return (err == ERR_OK ? tree : NULL);
}

static int
write_work(struct run *run, const void *options)
{
	const struct mesh_options *o = options;
	const struct json *tree, *is_written;
	struct config_entry entry = { 0 };
	const char *text, *name;

	if (run->argc != 1)
		return (
		    say_error("Must provide exactly one positional argument to "
			      "specify the config entry to write"));
	if ((text = run_read_text(run, run->argv[0])) == NULL)
		return (
		    run_fail(run, "Failed to load data: Failed to read file"));
	if ((tree = entry_parse(run, text, &entry)) == NULL)
		return (run_fail(run, UNDECODABLE));
	if (!run_connect(run, &o->client))
		return (1);
	name = run_printf(
	    run, "%.*s/%.*s", SLICE_ARGS(entry.kind), SLICE_ARGS(entry.name));
	is_written = entry_store(run, doc_encode(run, tree),
	    o->is_cas ? run_printf(run, "%" PRIu64, o->modify_index) : NULL);
	if (is_written == NULL)
		return (run_fail(run, "Error writing config entry %s", name));
	if (!is_written->boolean)
		return (say_error("Config entry not updated: %s", name));
	printf("Config entry written: %s\n", name);
	return (0);
}

/* --- Commands that take -kind and -name. --- */

/* Check the flags, and connect. Returns false after an error. */
static bool
prepare(struct run *run, const struct mesh_options *o, bool needs_name)
{
	if (*o->kind != '\0' && (*o->name != '\0' || !needs_name))
		return (run_connect(run, &o->client));
	say_error("Must specify the -%s parameter",
	    *o->kind == '\0' ? "kind" : "name");
	return (false);
}

static const struct json *
ask(struct run *run, const struct mesh_options *o, const char *method)
{
	struct request request;

	request_init_name(&request, &run->arena, method, "/v1/config/",
	    slice_of_text(o->kind));
	if (*o->name != '\0')
		request_init_name(&request, &run->arena, method,
		    run_printf(run, "%.*s/", SLICE_ARGS(request.path)),
		    slice_of_text(o->name));
	if (*o->filter != '\0')
		request_param(&request, "filter", o->filter);
	if (o->is_cas)
		request_param(&request, "cas",
		    run_printf(run, "%" PRIu64, o->modify_index));
	return (run_get(run, &request));
}

/* Consul's command leaves out some empty fields that its agent sends. */
static const struct json *
entry_shown(struct run *run, const struct json *entry)
{
	static const char *const optional[] = { "Protocol", "Config", "Routes",
		"Splits", "Services" };
	struct json *shown = doc_copy(run, entry, JSON_OBJECT);

	for (size_t i = 0; i < COUNT_OF(optional); i++)
		if (doc_is(entry, optional[i], "") &&
		    doc_first(json_get(entry, optional[i])) == NULL)
			doc_set(run, shown, optional[i], NULL);
	return (shown);
}

static int
read_work(struct run *run, const void *options)
{
	const struct mesh_options *o = options;
	const struct json *entry = NULL;

	if (!prepare(run, o, true))
		return (1);
	if (entry_kind_of(slice_of_text(o->kind)) == ENTRY_KIND_COUNT)
		entry_kind_explain(slice_of_text(o->kind), &run->why);
	else
		entry = ask(run, o, "GET");
	if (entry == NULL)
		return (run_fail(
		    run, "Error reading config entry %s/%s", o->kind, o->name));
	doc_print(entry_shown(run, entry), 4);
	putchar('\n');
	return (0);
}

static int
list_work(struct run *run, const void *options)
{
	const struct mesh_options *o = options;
	const struct json *all;

	if (!prepare(run, o, false))
		return (1);
	if ((all = ask(run, o, "GET")) == NULL)
		return (
		    run_fail(run, "Error listing config entries for kind %s",
			run_quote(run, o->kind)));
	DOC_FOREACH(entry, all)
		puts(doc_text(run, entry, "Name"));
	return (0);
}

/* Take the kind and the name from -filename. Returns false after an error. */
static bool
names_take(struct run *run, struct mesh_options *o)
{
	struct config_entry entry = { 0 };
	const char *text;

	if (*o->kind != '\0' || *o->name != '\0') {
		say_error("Cannot specify -filename with -kind or -name");
	} else if ((text = run_read_text(run, o->file)) == NULL) {
		run_fail(run, "Failed to load data: Failed to read file");
	} else if (entry_parse(run, text, &entry) == NULL) {
		run_fail(run, UNDECODABLE);
	} else {
		o->kind = arena_text(&run->arena, entry.kind);
		o->name = arena_text(&run->arena, entry.name);
		return (true);
	}
	return (false);
}

static int
delete_work(struct run *run, const void *options)
{
	struct mesh_options o = *(const struct mesh_options *)options;
	const struct json *answer;

	if (o.is_cas && o.modify_index == 0)
		return (say_error(
		    "Must specify a -modify-index greater than 0 with -cas"));
	if (!o.is_cas && o.modify_index != 0)
		return (say_error("Cannot specify -modify-index without -cas"));
	if ((*o.file != '\0' && !names_take(run, &o)) ||
	    !prepare(run, &o, true))
		return (1);
	if ((answer = ask(run, &o, "DELETE")) == NULL)
		return (run_fail(
		    run, "Error deleting config entry %s/%s", o.kind, o.name));
	if (o.is_cas && answer->kind != JSON_BOOL)
		say_error("Warning: the agent is too old for -cas, and has "
			  "ignored it");
	else if (o.is_cas && !answer->boolean)
		return (say_error(
		    "Config entry not deleted: %s/%s", o.kind, o.name));
	printf("Config entry deleted: %s/%s\n", o.kind, o.name);
	return (0);
}

/* clang-format off */
#define KIND_FLAGS NAMESPACE_FLAG(mesh_options), \
	MESH_FLAG(TEXT, "kind", kind, "string", "Kind, such as service-defaults.")
#define NAME_FLAG MESH_FLAG(TEXT, "name", name, "string", "Name of the entry.")

MESH_COMMAND(config_write_run, "config write [options] <configuration>",
    "Creates or replaces a configuration entry. It is read as HCL or JSON "
    "from a file, or with - from standard input.",
    MESH_FLAGS(NAMESPACE_FLAG(mesh_options),
	MESH_FLAG(BOOL, "cas", is_cas, "",
	    "Write only if the entry still has -modify-index."),
	MESH_FLAG(UINT, "modify-index", modify_index, "uint",
	    "ModifyIndex that -cas compares; 0 if the entry must be new.")),
    write_work, NO_AGENT)

MESH_COMMAND(config_read_run,
    "config read [options] -kind <config kind> -name <config name>",
    "Prints a configuration entry as JSON.",
    MESH_FLAGS(KIND_FLAGS, NAME_FLAG), read_work, NO_AGENT)

MESH_COMMAND(config_list_run, "config list [options] -kind <config kind>",
    "Lists the names of the configuration entries of one kind.",
    MESH_FLAGS(KIND_FLAGS,
	MESH_FLAG(TEXT, "filter", filter, "string",
	    "List only the entries that match this expression.")),
    list_work, NO_AGENT)

MESH_COMMAND(config_delete_run,
    "config delete [options] -kind <config kind> -name <config name>",
    "Deletes a configuration entry, unless another one depends on it. One "
    "that does not exist counts as deleted.",
    MESH_FLAGS(KIND_FLAGS, NAME_FLAG,
	MESH_FLAG(BOOL, "cas", is_cas, "",
	    "Delete only if the entry still has -modify-index."),
	MESH_FLAG(TEXT, "filename", file, "string",
	    "File with the entry, in place of -kind and -name."),
	MESH_FLAG(UINT, "modify-index", modify_index, "uint",
	    "ModifyIndex that -cas compares.")),
    delete_work, NO_AGENT)
/* clang-format on */
