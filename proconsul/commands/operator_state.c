/* `operator autopilot state`: the health of the servers. */
#include "proconsul/lib/doc.h"

struct state_options {
	struct client_options client;
	const char *format;
};

/* clang-format off */
static const struct flag flags[] = {
	CLIENT_FLAGS(state_options),
	SERVER_FLAGS(state_options),
	{ "format", FLAG_TEXT, offsetof(struct state_options, format),
	    "string", "How to print it: pretty or json.", "\"pretty\"", false },
	FLAGS_END,
};

static const char *const state_lines[][2] = {
	{ "Healthy:", "Healthy" },
	{ "Failure Tolerance:", "FailureTolerance" },
	{ "Optimistic Failure Tolerance:", "OptimisticFailureTolerance" },
	{ "Leader:", "Leader" },
}, *const server_lines[][2] = {
	{ "Name:", "Name" },
	{ "Address:", "Address" },
	{ "Version:", "Version" },
	{ "Status:", "Status" },
	{ "Node Type:", "NodeType" },
	{ "Node Status:", "NodeStatus" },
	{ "Healthy:", "Healthy" },
	{ "Last Contact:", "LastContact" },
	{ "Last Term:", "LastTerm" },
	{ "Last Index:", "LastIndex" },
};
/* clang-format on */

static void
print_state(struct run *run, const struct json *state)
{
	for (size_t i = 0; i < COUNT_OF(state_lines); i++)
		printf("%-30s%s\n", state_lines[i][0],
		    doc_text(run, state, state_lines[i][1]));
	puts("Voters:");
	DOC_FOREACH(voter, json_get(state, "Voters"))
		printf("   %.*s\n", SLICE_ARGS(voter->text));
	puts("Servers:");
	DOC_FOREACH(server, json_get(state, "Servers")) {
		printf("   %.*s\n", SLICE_ARGS(server->key));
		for (size_t i = 0; i < COUNT_OF(server_lines); i++)
			printf("      %-17s%s\n", server_lines[i][0],
			    doc_text(run, server, server_lines[i][1]));
	}
}

static int
state_work(struct run *run, const void *options)
{
	const struct state_options *o = options;
	bool is_json = strcmp(o->format, "json") == 0;
	const struct json *state;
	struct request request;

	if (!is_json && strcmp(o->format, "pretty") != 0)
		return (say_error("Unknown format: %s", o->format));
	if (!run_connect(run, &o->client))
		return (1);
	request_init(
	    &request, &run->arena, "GET", "/v1/operator/autopilot/state");
	if ((state = run_get(run, &request)) == NULL)
		return (run_fail(run, "Error checking Autopilot state"));
	if (is_json) {
		doc_print(state, 4);
		putchar('\n');
	} else
		print_state(run, state);
	return (0);
}

static const struct command_spec spec = {
	.usage = "operator autopilot state [options]",
	.about = "Prints the health of each server, as the leader sees it.",
	.flags = flags,
	.work = state_work,
};

int
operator_state_run(int argc, char **argv)
{
	struct state_options options = { .format = "pretty" };

	return (command_main(&spec, argc, argv, &options));
}
