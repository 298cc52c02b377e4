/* `maint`: maintenance mode of the node or of a service, and instances that are
 * out of traffic; set or shown. */
#include "common/model/api_types.h"
#include "proconsul/lib/command.h"
#include "proconsul/lib/url.h"

#define NODE_CHECK_ID	     "_node_maintenance"
#define SERVICE_CHECK_PREFIX "_service_maintenance:"

struct maint_options {
	struct client_options client;
	bool enables;
	bool disables;
	const char *node; /* NULL if not given */
	const char *reason;
	const char *service;
};

/* clang-format off */
static const struct flag flags[] = {
	CLIENT_FLAGS(maint_options),
	{ "datacenter", FLAG_TEXT,
	    offsetof(struct maint_options, client.datacenter), "string",
	    "Datacenter of -node; that of the agent by default.", NULL, false },
	{ "disable", FLAG_BOOL, offsetof(struct maint_options, disables), "",
	    "End maintenance.", NULL, false },
	{ "enable", FLAG_BOOL, offsetof(struct maint_options, enables), "",
	    "Begin maintenance: the node or service counts as critical.", NULL,
	    false },
	{ "node", FLAG_TEXT, offsetof(struct maint_options, node), "string",
	    "Node of the instance that -service names. The servers then keep "
	    "it out of traffic, whether or not the node has an agent.", NULL,
	    false },
	{ "reason", FLAG_TEXT, offsetof(struct maint_options, reason), "string",
	    "Why, for others to read.", NULL, false },
	{ "service", FLAG_TEXT, offsetof(struct maint_options, service),
	    "string", "ID of a service, instead of the whole node.", NULL,
	    false },
	FLAGS_END,
};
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
print_withdrawal(const struct json *w)
{
	const struct json *is_registered = json_get(w, "Registered");
	struct slice accessor = text_of(w, "Accessor");
	struct slice description = text_of(w, "Description");
	struct slice expires = text_of(w, "Expires");
	struct buf by = { 0 };

	if (accessor.size > 0)
		buf_printf(&by, "token %.*s ", SLICE_ARGS(accessor));
	if (description.size > 0) {
		buf_put_quoted(&by, description);
		buf_put_u8(&by, ' ');
	}
	printf(
	    "Out of traffic:\n  Node:   %.*s\n  ID:     %.*s\n  Reason: %.*s\n",
	    SLICE_ARGS(text_of(w, "Node")), SLICE_ARGS(text_of(w, "ServiceID")),
	    SLICE_ARGS(text_of(w, "Reason")));
	printf("  Since:  %.*s\n  By:     %sfrom %.*s through agent %.*s\n",
	    SLICE_ARGS(text_of(w, "Time")), buf_text(&by),
	    SLICE_ARGS(text_of(w, "Address")), SLICE_ARGS(text_of(w, "Agent")));
	if (is_registered != NULL && !is_registered->boolean)
		printf("  State:  not registered%s%.*s\n",
		    expires.size > 0 ? "; the mark expires at " : "",
		    SLICE_ARGS(expires));
	putchar('\n');
	buf_deinit(&by);
}

/* List the instances that are out of traffic, on one node unless it is NULL.
 * Agents and servers that lack the feature have none. */
static int
withdrawals_show(struct run *run, const char *node)
{
	const struct json *all = NULL;
	struct response response = { 0 };
	struct request request;

	request_init(&request, &run->arena, "GET", "/v1/catalog/maintenance");
	if (client_ask_ok(run->client, &request, &response, &run->why) ==
	    ERR_OK)
		all = run_parse(run, response.body);
	else if (response.status == 404 || response.status == 501)
		return (0);
	if (all == NULL)
		return (run_fail(
		    run, "Error listing instances that are out of traffic"));
	for (const struct json *w = all->first; w != NULL; w = w->next)
		if (node == NULL ||
		    slice_equal_fold(text_of(w, "Node"), slice_of_text(node)))
			print_withdrawal(w);
	return (0);
}

static int
maint_show(struct run *run)
{
	const struct json *self, *config, *checks, *check;
	struct request request;
	struct slice node;

	request_init(&request, &run->arena, "GET", "/v1/agent/self");
	if ((self = run_get(run, &request)) == NULL)
		return (run_fail(run, "Error querying Consul agent"));
	config = json_get(self, "Config");
	node = config == NULL ? SLICE("") : text_of(config, "NodeName");
	request_init(&request, &run->arena, "GET", "/v1/agent/checks");
	if ((checks = run_get(run, &request)) == NULL)
		return (run_fail(run, "Error getting checks"));
	for (check = checks->first; check != NULL; check = check->next)
		print_check(check, node);
	/* The agent's own state needs no server, so this is only a warning. */
	(void)withdrawals_show(run, NULL);
	return (0);
}

static int
withdrawal_set(struct run *run, const struct maint_options *o)
{
	struct buf path = { 0 };
	struct request request;
	struct response response;

	buf_put_text(&path, "/v1/catalog/maintenance/");
	url_put_name(&path, slice_of_text(o->node));
	buf_put_u8(&path, '/');
	request_init_name(&request, &run->arena, "PUT", run_keep(run, &path),
	    slice_of_text(o->service));
	request_param(&request, "enable", o->enables ? "true" : "false");
	if (o->enables)
		request_param(&request, "reason", o->reason);
	if (client_ask_ok(run->client, &request, &response, &run->why) !=
	    ERR_OK)
		return (run_fail(run, "Error %s traffic",
		    o->enables ? "taking the instance out of"
			       : "putting the instance back into"));
	printf("Instance \"%s\" on node \"%s\" is %s traffic\n", o->service,
	    o->node, o->enables ? "out of" : "back in");
	return (0);
}

static int
maint_set(struct run *run, const struct maint_options *o)
{
	const char *verb = o->enables ? "enabl" : "disabl";
	struct request request;
	struct response response;

	if (*o->service != '\0')
		request_init_name(&request, &run->arena, "PUT",
		    "/v1/agent/service/maintenance/",
		    slice_of_text(o->service));
	else
		request_init(
		    &request, &run->arena, "PUT", "/v1/agent/maintenance");
	request_param(&request, "enable", o->enables ? "true" : "false");
	if (o->enables)
		request_param(&request, "reason", o->reason);
	if (client_ask_ok(run->client, &request, &response, &run->why) !=
	    ERR_OK)
		return (run_fail(run, "Error %sing %s maintenance", verb,
		    *o->service != '\0' ? "service" : "node"));
	if (*o->service != '\0')
		printf("Service maintenance is now %sed for \"%s\"\n", verb,
		    o->service);
	else
		printf("Node maintenance is now %sed\n", verb);
	return (0);
}

static int
maint_work(struct run *run, const void *options)
{
	const struct maint_options *o = options;
	bool sets = o->enables || o->disables;

	if (o->enables && o->disables)
		return (say_error(
		    "Only one of -enable or -disable may be provided"));
	if (!o->enables && *o->reason != '\0')
		return (say_error("Reason may only be provided with -enable"));
	if (!sets && *o->service != '\0')
		return (
		    say_error("Service requires either -enable or -disable"));
	if (o->node != NULL && *o->node == '\0')
		return (say_error("-node must not be empty"));
	if (sets && o->node != NULL && *o->service == '\0')
		return (say_error("-node requires -service; only its own agent "
				  "can put a whole node into maintenance"));
	if (sets && o->node == NULL && o->client.datacenter != NULL)
		return (say_error("-datacenter requires -node"));
	if (!run_connect(run, &o->client))
		return (1);
	if (o->node != NULL || o->client.datacenter != NULL)
		return (sets ? withdrawal_set(run, o)
			     : withdrawals_show(run, o->node));
	return (sets ? maint_set(run, o) : maint_show(run));
}

static const struct command_spec spec = {
	.usage = "maint [options]",
	.about =
	    "Puts the agent's node, or one service of it, into "
	    "maintenance and out again: meanwhile it counts as "
	    "critical and nobody is sent to it. With -node, takes an instance "
	    "on any node out of traffic, or puts it back. Without -enable and "
	    "-disable, lists what is in maintenance.",
	.flags = flags,
	.work = maint_work,
};

int
maint_run(int argc, char **argv)
{
	struct maint_options options = { .reason = "", .service = "" };

	return (command_main(&spec, argc, argv, &options));
}
