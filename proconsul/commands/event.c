/* `event`: sends a user event to all nodes, or to those that the flags choose.
 */
#include "proconsul/lib/command.h"
#include "event_filters.h"

/* clang-format off */
#define EVENT_OPTIONS(F)                                                       \
	F(TEXT, name, "name", "string", "",                                    \
	    "Name of the event.")                                              \
	F(TEXT, node, "node", "string", "",                                    \
	    "Send the event only to nodes whose name matches this regular "    \
	    "expression.")                                                     \
	F(TEXT, service, "service", "string", "",                              \
	    "Send the event only to nodes with a service whose name matches "  \
	    "this regular expression.")                                        \
	F(TEXT, tag, "tag", "string", "",                                      \
	    "Send the event only to nodes where a tag of the service matches " \
	    "this regular expression. Requires -service.")
OPTIONS(event_options, EVENT_OPTIONS, CLIENT_FLAGS)
/* clang-format on */

static int
fire(struct run *run, const struct event_options *o)
{
	struct request request;
	struct response response;
	char why[JSON_WHY_MAX];
	const struct json *id;
	struct json *json;

	/* Consul's command makes this request first, so if the agent can't be
	 * reached, the error names this request. */
	request_init(&request, &run->arena, "GET", "/v1/agent/self");
	if (run_get(run, &request) == NULL)
		return (run_fail(run, "Error querying Consul agent"));
	request_init_name(&request, &run->arena, "PUT", "/v1/event/fire/",
	    slice_of_text(o->name));
	request_param_unless_empty(&request, "node", o->node);
	request_param_unless_empty(&request, "service", o->service);
	request_param_unless_empty(&request, "tag", o->tag);
	if (run->argc > 0)
		request.body = slice_of_text(run->argv[0]);
	if (client_ask_ok(run->client, &request, &response, &run->why) !=
	    ERR_OK)
		return (run_fail(run, "Error firing event"));
	if (json_parse(response.body, &run->arena, &json, NULL, why) !=
	    ERR_OK) {
		buf_put_text(&run->why, why);
		return (run_fail(run, "Error firing event"));
	}
	id = json_get(json, "ID");
	printf(
	    "Event ID: %.*s\n", SLICE_ARGS(id != NULL ? id->text : SLICE("")));
	return (0);
}

static int
event_work(struct run *run, const void *options)
{
	const struct event_options *o = options;
	bool has_name = *o->name != '\0';

	if (run->argc > 1 || !has_name) {
		say_error("%s\n", has_name ? "Too many command line arguments."
					   : "Event name must be specified");
		command_usage(stderr, run->spec);
		return (1);
	}
	if (!event_filters_are_good(run, o->node, o->service, o->tag) ||
	    !run_connect(run, &o->client))
		return (1);
	return (fire(run, o));
}

const struct command_spec event_spec = {
	.usage = "event [options] [payload]",
	.about = "Sends a custom event to all nodes of the datacenter, or to "
		 "those that match the filters. Use `watch -type=event` on a "
		 "node to receive the event and act on it.",
	.options = event_options,
	.work = event_work,
};
