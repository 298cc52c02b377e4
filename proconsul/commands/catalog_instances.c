/*
 * `catalog instances`: the instances of a service, with their health and with
 * the names by which `maint` takes them out of traffic.
 *
 * Tests  tests/system/catalog/instances_test.py
 */
#include "common/model/instance_health.h"
#include "common/model/shared_name.h"
#include "proconsul/lib/doc.h"
#include "proconsul/lib/format.h"
#include "proconsul/lib/table.h"

/* clang-format off */
#define INSTANCES_OPTIONS(F)                                                   \
	F(TEXT, filter, "filter", "string", "",                                \
	    "Show only the instances that match this filter expression.")      \
	FORMAT_OPTION(F)
OPTIONS(instances_options, INSTANCES_OPTIONS, CLIENT_FLAGS, SERVER_FLAGS)
/* clang-format on */

/* The checks include those of the node. Health is "maintenance" whatever the
 * other checks say, and Checks is what they say. */
static void
health_set(struct run *run, struct json *out, const struct json *checks)
{
	enum instance_health worst = INSTANCE_PASSING;
	bool is_out = false;

	DOC_FOREACH(check, checks) {
		enum instance_health health = instance_health_of_check(
		    slice_of_text(doc_text(run, check, "CheckID")),
		    slice_of_text(doc_text(run, check, "Status")));

		if (health == INSTANCE_MAINTENANCE)
			is_out = true;
		else if (health > worst)
			worst = health;
	}
	doc_set_text(run, out, "Health",
	    instance_health_names[is_out ? INSTANCE_MAINTENANCE : worst]);
	doc_set_text(run, out, "Checks", instance_health_names[worst]);
	doc_set(run, out, "OutOfTraffic",
	    &(struct json){ .kind = JSON_BOOL, .boolean = is_out });
}

/* Turns a row of /v1/health/service into the object that is printed. */
static const struct json *
instance_of(struct run *run, const struct json *row)
{
	const struct json *node = json_get(row, "Node");
	const struct json *service = json_get(row, "Service");
	const char *node_name = doc_text(run, node, "Node");
	const char *address = doc_text(run, service, "Address");
	const char *id = doc_text(run, service, "ID");
	struct slice name =
	    shared_name_of(&run->arena, slice_of_text(node_name),
		slice_of_text(id), slice_of_text(address));
	struct json *out = doc_of_pair(run, "Node", node_name);
	struct json *tags = doc_new(run, JSON_ARRAY);

	doc_set_text(run, out, "ID", id);
	doc_set_text(run, out, "Instance", arena_text(&run->arena, name));
	doc_set_text(run, out, "Address",
	    *address != '\0' ? address : doc_text(run, node, "Address"));
	doc_set(run, out, "Port", json_get(service, "Port"));
	health_set(run, out, json_get(row, "Checks"));
	DOC_FOREACH(tag, json_get(service, "Tags"))
		doc_append(run, tags, tag);
	doc_set(run, out, "Tags", tags);
	return (out);
}

static const char *
endpoint_of(struct run *run, const struct json *instance)
{
	const char *address = doc_text(run, instance, "Address");
	const char *port = doc_text(run, instance, "Port");

	if (*port == '\0' || strcmp(port, "0") == 0)
		return (address);
	return (run_printf(run,
	    strchr(address, ':') != NULL ? "[%s]:%s" : "%s:%s", address, port));
}

static const char *
tags_of(struct run *run, const struct json *instance)
{
	struct buf text = {};

	DOC_FOREACH(tag, json_get(instance, "Tags"))
		buf_printf(&text, "%s%.*s", text.size > 0 ? "," : "",
		    SLICE_ARGS(tag->text));
	return (text.size > 0 ? run_keep(run, &text) : "-");
}

static void
instances_print(struct run *run, const struct json *instances)
{
	static const char *const titles[] = { "Node", "Instance", "Address",
		"Health", "Out of traffic", "Tags" };
	struct table t;

	table_init(&t, &run->arena, COUNT_OF(titles));
	for (size_t i = 0; i < COUNT_OF(titles); i++)
		table_add_text(&t, titles[i]);
	DOC_FOREACH(instance, instances) {
		table_add_text(&t, doc_text(run, instance, "Node"));
		table_add_text(&t, doc_text(run, instance, "Instance"));
		table_add_text(&t, endpoint_of(run, instance));
		table_add_text(&t, doc_text(run, instance, "Checks"));
		table_add_text(&t,
		    doc_is(instance, "Health", "maintenance") ? "yes" : "no");
		table_add_text(&t, tags_of(run, instance));
	}
	table_print(&t, 2, stdout);
}

static int
instances_work(struct run *run, const void *options)
{
	const struct instances_options *o = options;
	struct json *instances = doc_new(run, JSON_ARRAY);
	const struct json *rows;
	struct request request;

	if (format_check(o->format) != 0 || run_check_count(run, 1) != 0)
		return (1);
	if (run->argc == 0 || *run->argv[0] == '\0')
		return (say_error("Missing SERVICE argument"));
	if (!run_connect(run, &o->client))
		return (1);
	request_init_name(&request, &run->arena, "GET", "/v1/health/service/",
	    slice_of_text(run->argv[0]));
	request_param_unless_empty(&request, "filter", o->filter);
	if ((rows = run_get(run, &request)) == NULL)
		return (run_fail(run, "Error listing instances"));
	DOC_FOREACH(row, rows)
		doc_append(run, instances, instance_of(run, row));
	if (instances->count == 0)
		say_error("No instance of %s was found. With ACLs, an instance "
			  "is listed only if the token is allowed to read its "
			  "service and its node.",
		    run_quote(run, run->argv[0]));
	if (format_is_json(o->format))
		format_print_doc(instances);
	else if (instances->count > 0)
		instances_print(run, instances);
	return (0);
}

const struct command_spec catalog_instances_spec = {
	.usage = "catalog instances [options] SERVICE",
	.about = "Lists the instances of a service, with their node, address, "
		 "health and tags, and whether they are out of traffic. To "
		 "take an instance out of traffic, run `maint -enable "
		 "-node=NODE -service=INSTANCE`.",
	.options = instances_options,
	.work = instances_work,
};
