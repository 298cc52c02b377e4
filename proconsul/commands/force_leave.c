/* `force-leave`: marks a failed member as left. */
#include "proconsul/lib/command.h"

/* clang-format off */
#define FORCE_LEAVE_OPTIONS(F)                                                 \
	F(BOOL, prunes, "prune", "", false,                                    \
	    "Remove the member from the member list immediately.")             \
	F(BOOL, is_wan, "wan", "", false,                                      \
	    "Look for the member in the WAN pool only, as NODE.DATACENTER.")
OPTIONS(force_leave_options, FORCE_LEAVE_OPTIONS, CLIENT_FLAGS)
/* clang-format on */

static int
force_leave_work(struct run *run, const void *options)
{
	const struct force_leave_options *o = options;
	struct request request;
	struct response response;

	if (run->argc != 1) {
		say_error(
		    "A single node name must be specified to force leave.\n");
		command_usage(stderr, run->spec);
		return (1);
	}
	if (!run_connect(run, &o->client))
		return (1);
	request_init_name(&request, &run->arena, "PUT",
	    "/v1/agent/force-leave/", slice_of_text(run->argv[0]));
	if (o->prunes)
		request_param(&request, "prune", "1");
	if (o->is_wan)
		request_param(&request, "wan", "1");
	if (client_ask_ok(run->client, &request, &response, &run->why) !=
	    ERR_OK)
		return (run_fail(run, "Error force leaving"));
	return (0);
}

const struct command_spec force_leave_spec = {
	.usage = "force-leave [options] name",
	.about = "Moves a failed member to the left state, so that the cluster "
		 "stops trying to reconnect to it. A member that is still "
		 "alive rejoins automatically.",
	.options = force_leave_options,
	.work = force_leave_work,
};
