/*
 * `catalog instances`: the instances of a service, with their health and with
 * the names by which `maint` takes them out of traffic.
 *
 * Tests  tests/system/catalog/instances_test.py
 */
#include "common/model/maintenance_id.h"
#include "common/model/shared_name.h"
#include "common/model/traffic_mark_types.h"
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

/* The worse state has the higher number. Maintenance is the highest, because it
 * explains the failures that go with it. */
enum health { PASSING, WARNING, CRITICAL, MAINTENANCE };

static const char *const health_names[] = { "passing", "warning", "critical",
	"maintenance" };

static enum health
check_health(struct run *run, const struct json *check)
{
	struct slice id = slice_of_text(doc_text(run, check, "CheckID"));

	if (slice_is(id, NODE_MAINTENANCE_ID) ||
	    slice_starts_with(id, SLICE(SERVICE_MAINTENANCE_PREFIX)) ||
	    slice_starts_with(id, SLICE(TRAFFIC_MARK_CHECK)))
		return (MAINTENANCE);
	if (doc_is(check, "Status", "passing"))
		return (PASSING);
	return (doc_is(check, "Status", "warning") ? WARNING : CRITICAL);
}

/* The checks include those of the node. */
static const char *
health_of(struct run *run, const struct json *checks)
{
	enum health worst = PASSING;

	DOC_FOREACH(check, checks) {
		enum health health = check_health(run, check);

		if (health > worst)
			worst = health;
	}
	return (health_names[worst]);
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

	doc_set_text(run, out, "ID", id);
	doc_set_text(run, out, "Instance", arena_text(&run->arena, name));
	doc_set_text(run, out, "Address",
	    *address != '\0' ? address : doc_text(run, node, "Address"));
	doc_set(run, out, "Port", json_get(service, "Port"));
	doc_set_text(
	    run, out, "Health", health_of(run, json_get(row, "Checks")));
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

static void
instances_print(struct run *run, const struct json *instances)
{
	static const char *const titles[] = { "Node", "Instance", "Address",
		"Health" };
	struct table t;

	table_init(&t, &run->arena, COUNT_OF(titles));
	for (size_t i = 0; i < COUNT_OF(titles); i++)
		table_add_text(&t, titles[i]);
	DOC_FOREACH(instance, instances) {
		table_add_text(&t, doc_text(run, instance, "Node"));
		table_add_text(&t, doc_text(run, instance, "Instance"));
		table_add_text(&t, endpoint_of(run, instance));
		table_add_text(&t, doc_text(run, instance, "Health"));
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
	.about = "Lists the instances of a service, with their node, address "
		 "and health. To take one out of traffic, run `maint -enable "
		 "-node=NODE -service=INSTANCE`.",
	.options = instances_options,
	.work = instances_work,
};
