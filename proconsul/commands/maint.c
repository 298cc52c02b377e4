/* `maint`: maintenance mode of the node or of a service, and instances that are
 * out of traffic; set or shown. */
#include "maint.h"

#include "common/base/url.h"
#include "common/model/api_types.h"
#include "common/model/forwarded_for.h"
#include "common/model/shared_node.h"
#include "proconsul/lib/client_servers.h"
#include "proconsul/lib/copies.h"
#include "proconsul/lib/doc.h"
#include "proconsul/lib/format.h"
#include "proconsul/lib/other_agent.h"

#define NODE_CHECK_ID	     "_node_maintenance"
#define SERVICE_CHECK_PREFIX "_service_maintenance:"
#define MARK_CHECK_PREFIX    "_service_drain:"
/* Begins the reason of the marks that were set for a whole node. */
#define WHOLE_NODE "(whole node)"

/* clang-format off */
#define MAINT_OPTIONS(F)                                                       \
	F(BOOL, disables, "disable", "", false,                                \
	    "Disable maintenance mode.")                                       \
	F(BOOL, enables, "enable", "", false,                                  \
	    "Enable maintenance mode, in which the node or service is "        \
	    "reported as critical.")                                           \
	FORMAT_OPTION(F)                                                       \
	F(TEXT, node, "node", "string", NULL,                                  \
	    "Take the service instances on this node out of traffic, or put them back. The change is made on the servers, so it works even if the node has no running agent. Applies to all instances on the node, unless -service selects one instance.")                                                    \
	F(TEXT, reason, "reason", "string", "",                                \
	    "Text that tells other operators the reason for the maintenance.") \
	F(TEXT, service, "service", "string", NULL,                            \
	    "Apply the command to the service with this ID, instead of the "   \
	    "whole node.")
OPTIONS(maint_options, MAINT_OPTIONS, CLIENT_FLAGS,
    { "datacenter", FLAG_TEXT, offsetof(struct client_options, datacenter),
	"string",
	"Datacenter of the node given in -node. The default is the agent's "   \
	"datacenter." })

TYPE_DEFINE_BARE(traffic_mark_list, TRAFFIC_MARK_LIST, "[]ListedWithdrawal")
/* clang-format on */

static struct slice
text_of(const struct json *object, const char *key)
{
	const struct json *member = json_get(object, key);

	if (member == NULL || member->kind != JSON_STRING)
		return (SLICE(""));
	return (member->text);
}

static void
print_check(const struct json *check, struct slice node)
{
	struct slice id = text_of(check, "CheckID");
	struct slice notes = text_of(check, "Notes");

	if (slice_is(id, NODE_CHECK_ID))
		printf("Node:\n  Name:   %.*s\n  Reason: %.*s\n\n",
		    SLICE_ARGS(node), SLICE_ARGS(notes));
	else if (slice_starts_with(id, SLICE(SERVICE_CHECK_PREFIX)))
		printf("Service:\n  ID:     %.*s\n  Reason: %.*s\n\n",
		    SLICE_ARGS(text_of(check, "ServiceID")), SLICE_ARGS(notes));
}

static void
print_traffic_mark(const struct json *w)
{
	const struct json *is_registered = json_get(w, "Registered");
	struct slice accessor = text_of(w, "Accessor");
	struct slice description = text_of(w, "Description");
	struct slice expires = text_of(w, "Expires");
	struct slice id =
	    slice_or(text_of(w, "BoundTo"), text_of(w, "ServiceID"));
	struct arena arena = {};
	struct slice from = forwarded_for_join(
	    text_of(w, "Address"), text_of(w, "ClaimedAddress"), &arena);
	struct buf by = {};

	if (accessor.size > 0)
		buf_printf(&by, "with the token %.*s ", SLICE_ARGS(accessor));
	if (description.size > 0) {
		buf_put_quoted(&by, description);
		buf_put_u8(&by, ' ');
	}
	printf(
	    "Out of traffic:\n  Node:   %.*s\n  ID:     %.*s\n  Reason: %.*s\n",
	    SLICE_ARGS(text_of(w, "Node")), SLICE_ARGS(id),
	    SLICE_ARGS(text_of(w, "Reason")));
	printf("  Since:  %.*s\n  By:     a request %sfrom %.*s through agent "
	       "%.*s\n",
	    SLICE_ARGS(text_of(w, "Time")), buf_text(&by), SLICE_ARGS(from),
	    SLICE_ARGS(text_of(w, "Agent")));
	if (is_registered != NULL && !is_registered->boolean)
		printf("  State:  not registered%s%.*s\n",
		    expires.size > 0 ? "; kept out of traffic until " : "",
		    SLICE_ARGS(expires));
	putchar('\n');
	buf_deinit(&by);
	arena_deinit(&arena);
}

/* The common node of shared instances stands for those of the machines too,
 * since it takes their names. */
static bool
is_on_node(const struct json *mark, struct slice node)
{
	struct slice own = text_of(mark, "Node");

	return (slice_equal_fold(own, node) ||
		(slice_equal_fold(node, SHARED_NODE) &&
		    shared_node_is_of_machine(own)));
}

/* Returns the instances that are out of traffic, on one node unless it is NULL.
 * Agents and servers that lack the feature have none. After an error, which is
 * printed, the result is null. */
static const struct json *
traffic_marks_get(struct run *run, const char *node)
{
	struct json *found = doc_new(run, JSON_ARRAY);
	const struct json *all = NULL;
	struct response response = {};
	struct request request;

	request_init(&request, &run->arena, "GET", "/v1/catalog/maintenance");
	if (client_ask_ok(run->client, &request, &response, &run->why) ==
	    ERR_OK)
		all = run_parse(run, response.body);
	else if (response.status == 404 || response.status == 501)
		return (found);
	if (all == NULL) {
		run_fail(
		    run, "Error listing instances that are out of traffic");
		return (doc_new(run, JSON_NULL));
	}
	if (node == NULL)
		return (doc_copy(run, all, JSON_ARRAY));
	DOC_FOREACH(w, all)
		if (is_on_node(w, slice_of_text(node)))
			doc_append(run, found, w);
	return (found);
}

static int
traffic_marks_show(struct run *run, const struct maint_options *o)
{
	const struct json *found = traffic_marks_get(run, o->node);
	struct json *doc = doc_new(run, JSON_OBJECT);

	if (found->kind == JSON_NULL)
		return (1);
	if (format_is_json(o->format)) {
		doc_set(run, doc, "OutOfTraffic", found);
		format_print_doc(doc);
		return (0);
	}
	DOC_FOREACH(w, found)
		print_traffic_mark(w);
	return (0);
}

/* Returns what print_check() shows of all checks. */
static struct json *
checks_doc(struct run *run, const struct json *checks, const char *node)
{
	struct json *doc = doc_new(run, JSON_OBJECT);
	struct json *services = doc_new(run, JSON_ARRAY);
	struct json *own = doc_new(run, JSON_NULL);

	DOC_FOREACH(check, checks) {
		struct slice id = text_of(check, "CheckID");
		const char *reason = doc_text(run, check, "Notes");

		if (slice_is(id, NODE_CHECK_ID)) {
			own = doc_of_pair(run, "Name", node);
			doc_set_text(run, own, "Reason", reason);
		} else if (slice_starts_with(id, SLICE(SERVICE_CHECK_PREFIX))) {
			struct json *one = doc_of_pair(
			    run, "ID", doc_text(run, check, "ServiceID"));

			doc_set_text(run, one, "Reason", reason);
			doc_append(run, services, one);
		}
	}
	doc_set(run, doc, "Node", own);
	doc_set(run, doc, "Services", services);
	return (doc);
}

/* The agent's own state needs no server, so it is only a warning if the
 * instances that are out of traffic cannot be listed. */
static int
maint_show(struct run *run, const struct maint_options *o)
{
	const struct json *self, *config, *checks;
	struct request request;
	struct slice node;
	struct json *doc;

	request_init(&request, &run->arena, "GET", "/v1/agent/self");
	if ((self = run_get(run, &request)) == NULL)
		return (run_fail(run, "Error querying Consul agent"));
	config = json_get(self, "Config");
	node = config == NULL ? SLICE("") : text_of(config, "NodeName");
	request_init(&request, &run->arena, "GET", "/v1/agent/checks");
	request_param(&request, "shared", "true");
	if ((checks = run_get(run, &request)) == NULL)
		return (run_fail(run, "Error getting checks"));
	if (format_is_json(o->format)) {
		doc = checks_doc(run, checks, say_text(&run->arena, node));
		doc_set(run, doc, "OutOfTraffic", traffic_marks_get(run, NULL));
		format_print_doc(doc);
		return (0);
	}
	DOC_FOREACH(check, checks)
		print_check(check, node);
	(void)traffic_marks_show(run, o);
	return (0);
}

void
maint_request(struct request *request, struct arena *arena, const char *node,
    const char *id, const char *reason)
{
	struct buf path = {};

	if (node != nullptr) {
		buf_put_text(&path, "/v1/catalog/maintenance/");
		url_put_name(&path, slice_of_text(node));
		buf_put_u8(&path, '/');
		request_init_name(request, arena, "PUT",
		    arena_take_text(arena, &path), slice_of_text(id));
	} else if (id != nullptr) {
		request_init_name(request, arena, "PUT",
		    "/v1/agent/service/maintenance/", slice_of_text(id));
	} else {
		request_init(request, arena, "PUT", "/v1/agent/maintenance");
	}
	request_param(request, "enable", reason != nullptr ? "true" : "false");
	if (reason != nullptr)
		request_param(request, "reason", reason);
}

/* Returns whether the instance is known to be in maintenance mode. The catalog
 * also repeats a traffic mark under that ID. */
static bool
is_in_maintenance(struct run *run, const char *node, const char *id)
{
	const struct json *checks;
	struct request request;

	request_init_name(&request, &run->arena, "GET", "/v1/health/node/",
	    slice_of_text(node));
	request_param(&request, "consistent", "");
	checks = run_get(run, &request);
	buf_reset(&run->why);
	return (
	    doc_find(checks, "CheckID",
		run_printf(run, SERVICE_CHECK_PREFIX "%s", id)) != nullptr &&
	    doc_find(checks, "CheckID",
		run_printf(run, MARK_CHECK_PREFIX "%s", id)) == nullptr);
}

static int
traffic_mark_set(struct run *run, const struct maint_options *o, const char *id,
    const char *reason)
{
	struct request request;
	struct response response;

	maint_request(
	    &request, &run->arena, o->node, id, o->enables ? reason : nullptr);
	if (client_ask_ok(run->client, &request, &response, &run->why) !=
	    ERR_OK)
		return (run_fail(run, "Error %s traffic",
		    o->enables ? "taking the instance out of"
			       : "putting the instance back into"));
	if (!o->enables && is_in_maintenance(run, o->node, id))
		printf("Instance \"%s\" on node \"%s\" stays out of traffic, "
		       "because it is in maintenance mode; to end that, repeat "
		       "the command at its agent without -node\n",
		    id, o->node);
	else
		printf("Instance \"%s\" on node \"%s\" is %s traffic\n", id,
		    o->node, o->enables ? "out of" : "back in");
	return (0);
}

/* Returns what a route has about the node, or NULL after setting run->why. */
static const struct json *
node_read(struct run *run, const char *route, const char *node)
{
	struct request request;
	struct response response;

	request_init_name(
	    &request, &run->arena, "GET", route, slice_of_text(node));
	request_param(&request, "consistent", "");
	if (client_ask_ok(run->client, &request, &response, &run->why) !=
	    ERR_OK)
		return (NULL);
	if (!response.is_filtered)
		return (run_parse(run, response.body));
	return (FAIL(&run->why, NULL,
	    "the token is not allowed to read all services on the node"));
}

/* Mark the sidecars among the instances, or all others. One that is out already
 * keeps its own mark, or that of its service. */
static int
instances_mark(struct run *run, const struct maint_options *o,
    const struct json *instances, bool of_sidecars)
{
	const struct json *checks = node_read(run, "/v1/health/node/", o->node);
	const char *reason = run_printf(
	    run, WHOLE_NODE "%s%s", *o->reason != '\0' ? " " : "", o->reason);
	int status = 0;

	if (checks == NULL)
		return (run_fail(run, "Error reading the node"));
	DOC_FOREACH(one, instances) {
		const char *id = doc_text(run, one, "ID");
		const char *mark = run_printf(run, MARK_CHECK_PREFIX "%s", id);

		if (doc_is(one, "Kind", "connect-proxy") != of_sidecars)
			continue;
		if (doc_find(checks, "CheckID", mark) == NULL)
			status |= traffic_mark_set(run, o, id, reason);
		else
			printf("Instance \"%s\" on node \"%s\" is out of "
			       "traffic\n",
			    id, o->node);
	}
	return (status);
}

static int
node_mark(struct run *run, const struct maint_options *o)
{
	const struct json *node = node_read(run, "/v1/catalog/node/", o->node);
	const struct json *instances = json_get(node, "Services");

	if (node == NULL)
		return (run_fail(run, "Error reading the node"));
	if (doc_first(instances) == NULL)
		return (say_error(
		    "The catalog shows no instance on node \"%s\"", o->node));
	if (instances_mark(run, o, instances, false) != 0)
		return (1);
	return (instances_mark(run, o, instances, true));
}

/* Lift the marks of node_mark(). An instance that was taken out by itself
 * may still be broken, so it stays out. */
static int
node_put_back(struct run *run, const struct maint_options *o)
{
	const struct json *all = doc_get(run, "/v1/catalog/maintenance");
	size_t count = 0;
	int status = 0;

	if (all == NULL)
		return (run_fail(
		    run, "Error listing instances that are out of traffic"));
	DOC_FOREACH(w, all) {
		const char *id = doc_text(run, w, "ServiceID");

		if (!slice_equal_fold(
			text_of(w, "Node"), slice_of_text(o->node)))
			continue;
		count++;
		if (slice_starts_with(text_of(w, "Reason"), SLICE(WHOLE_NODE)))
			status |= traffic_mark_set(run, o, id, "");
		else
			printf("Instance \"%s\" on node \"%s\" stays out of "
			       "traffic, because it was taken out "
			       "individually; use -service to put it back\n",
			    id, o->node);
	}
	if (count == 0)
		printf(
		    "No instance on node \"%s\" is out of traffic\n", o->node);
	return (status);
}

static int
node_set(struct run *run, const struct maint_options *o)
{
	int status = o->service != NULL
			 ? traffic_mark_set(run, o, o->service, o->reason)
		     : o->enables ? node_mark(run, o)
				  : node_put_back(run, o);

	if (status == 0 && o->enables)
		copies_warn(run, o->node, o->service);
	return (status);
}

static bool
names_service(const struct maint_options *o)
{
	return (o->service != NULL && *o->service != '\0');
}

static int
maint_set(struct run *run, const struct maint_options *o)
{
	const char *verb = o->enables ? "enabl" : "disabl";
	struct request request;
	struct response response;

	other_agent_note(run);
	maint_request(&request, &run->arena, nullptr,
	    names_service(o) ? o->service : nullptr,
	    o->enables ? o->reason : nullptr);
	if (client_ask_ok(run->client, &request, &response, &run->why) !=
	    ERR_OK)
		return (run_fail(run, "Error %sing %s maintenance", verb,
		    names_service(o) ? "service" : "node"));
	if (names_service(o))
		printf("Service maintenance is now %sed for \"%s\"\n", verb,
		    o->service);
	else
		printf("Node maintenance is now %sed\n", verb);
	if (o->enables)
		copies_warn_local(run, names_service(o) ? o->service : NULL);
	return (0);
}

static int
maint_work(struct run *run, const void *options)
{
	const struct maint_options *o = options;
	bool sets = o->enables || o->disables;

	if (format_check(o->format) != 0)
		return (1);
	if (sets && format_is_json(o->format))
		return (say_error("-format=json cannot be combined with "
				  "-enable or -disable"));
	if (o->enables && o->disables)
		return (say_error(
		    "Only one of -enable or -disable may be provided"));
	if (!o->enables && *o->reason != '\0')
		return (say_error("Reason may only be provided with -enable"));
	if (!sets && names_service(o))
		return (
		    say_error("Service requires either -enable or -disable"));
	if (o->node != NULL && *o->node == '\0')
		return (say_error("-node must not be empty"));
	/* An unset variable of a script must not take out a whole node. */
	if (sets && o->service != NULL && !names_service(o))
		return (say_error("-service must not be empty"));
	if (sets && o->node == NULL && o->client.datacenter != NULL)
		return (say_error("-datacenter requires -node"));
	if (run_check_no_arguments(run) != 0 || !run_connect(run, &o->client))
		return (1);
	if (o->node == NULL && o->client.datacenter == NULL)
		return (sets ? maint_set(run, o) : maint_show(run, o));
	client_allow_others(run->client, &o->client);
	return (sets ? node_set(run, o) : traffic_marks_show(run, o));
}

const struct command_spec maint_spec = {
	.usage = "maint [options]",
	.about = "Enables or disables maintenance mode for the agent's node or "
		 "one of its services. In maintenance mode, the node or "
		 "service is reported as critical, so service discovery sends "
		 "no traffic to it. With -node, takes the service instances on "
		 "any node out of traffic, or puts them back. Without -enable "
		 "or -disable, lists what is in maintenance.",
	.options = maint_options,
	.work = maint_work,
};
