/* `operator autopilot state`: the health of the servers. */
#include "proconsul/lib/doc.h"

/* clang-format off */
#define STATE_OPTIONS(F)                                                       \
	F(TEXT, format, "format", "string", "pretty",                          \
	    "Output format: pretty or json.", .initial = "\"pretty\"")
OPTIONS(state_options, STATE_OPTIONS, CLIENT_FLAGS, SERVER_FLAGS)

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

const struct command_spec operator_state_spec = {
	.usage = "operator autopilot state [options]",
	.about = "Prints the health of each server, as the leader sees it.",
	.options = state_options,
	.work = state_work,
};
