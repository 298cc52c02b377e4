/* `leave`: the agent leaves its cluster and ends. */
#include "proconsul/lib/command.h"
#include "proconsul/lib/other_agent.h"

static int
leave_work(struct run *run, const void *options)
{
	struct request request;
	struct response response;
	int i;

	if (run->argc > 0) {
		fputs("Error found unexpected args: [", stderr);
		for (i = 0; i < run->argc; i++)
			fprintf(stderr, "%s%s", i > 0 ? " " : "", run->argv[i]);
		fputs("]\n", stderr);
		command_usage(stdout, run->spec);
		return (1);
	}
	if (!run_connect(run, options))
		return (1);
	other_agent_note_named(run);
	request_init(&request, &run->arena, "PUT", "/v1/agent/leave");
	if (client_ask_ok(run->client, &request, &response, &run->why) !=
	    ERR_OK)
		return (run_fail(run, "Error leaving"));
	puts("Graceful leave complete");
	return (0);
}

const struct command_spec leave_spec = {
	.usage = "leave [options]",
	.about =
	    "Tells the agent to leave its cluster gracefully and shut down.",
	.options = client_flags,
	.work = leave_work,
};
