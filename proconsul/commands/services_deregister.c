/* `services deregister`: takes services off the local agent. */
#include "common/model/shared_name.h"
#include "proconsul/lib/other_agent.h"
#include "services_file.h"

/* clang-format off */
#define DEREGISTER_OPTIONS(F)                                                  \
	F(TEXT, id, "id", "string", "",                                        \
	    "ID of the service to deregister. It cannot be combined with "     \
	    "file arguments.")
OPTIONS(deregister_options, DEREGISTER_OPTIONS, CLIENT_FLAGS, SERVER_FLAGS,
    NAMESPACE_FLAG)
/* clang-format on */

/* Returns true after printing an error. A server answers 200 with a text if the
 * ID is only that of another machine's shared instance, which has stayed. */
static bool
has_missed(struct run *run, const struct response *response, struct slice id)
{
	if (!slice_starts_with(response->body, SLICE(SHARED_NAME_HINT)))
		return (false);
	say_error("Error: \"%s\" was not deregistered. %s",
	    say_text(&run->arena, id), say_text(&run->arena, response->body));
	return (true);
}

/* `name` is only shown in the error. With -id it is empty, as in Consul. */
static int
service_deregister(struct run *run, struct slice id, struct slice name)
{
	struct request request;
	struct response response;

	request_init_name(
	    &request, &run->arena, "PUT", "/v1/agent/service/deregister/", id);
	if (client_ask_ok(run->client, &request, &response, &run->why) !=
	    ERR_OK)
		return (run_fail(run, "Error registering service \"%s\"",
		    say_text(&run->arena, name)));
	if (has_missed(run, &response, id))
		return (1);
	printf("Deregistered service: %s\n", say_text(&run->arena, id));
	return (0);
}

/* The checks of the services have gone with them. */
static int
other_checks_deregister(struct run *run, const struct services_file *all)
{
	for (size_t i = 0; i < all->check_count; i++) {
		struct slice id = services_check_id(&all->checks[i]);
		struct request request;
		struct response response;

		if (services_file_has(all, all->checks[i].service_id))
			continue;
		request_init_name(&request, &run->arena, "PUT",
		    "/v1/agent/check/deregister/", id);
		if (client_ask_ok(
			run->client, &request, &response, &run->why) != ERR_OK)
			return (
			    run_fail(run, "Error deregistering check \"%s\"",
				say_text(&run->arena, id)));
		if (has_missed(run, &response, id))
			return (1);
		printf("Deregistered check: %s\n", say_text(&run->arena, id));
	}
	return (0);
}

static int
deregister_work(struct run *run, const void *options)
{
	const struct deregister_options *o = options;
	struct services_file services = {};
	size_t i;

	if (run->argc == 0 && *o->id == '\0')
		return (say_error("Service deregistration requires at least "
				  "one argument or -id."));
	if (run->argc > 0 && *o->id != '\0')
		return (say_error("Service deregistration requires arguments "
				  "or -id, not both."));
	if (run->argc > 0 && !services_file_read(run, &services))
		return (1);
	for (i = 0; i < services.count; i++)
		if (services_id(&services.items[i]).size == 0)
			return (say_error("Error: a service in the files has "
					  "neither an id nor a name"));
	if (!run_connect(run, &o->client))
		return (1);
	other_agent_note(run);
	if (run->argc == 0)
		return (
		    service_deregister(run, slice_of_text(o->id), SLICE("")));
	for (i = 0; i < services.count; i++)
		if (service_deregister(run, services_id(&services.items[i]),
			services.items[i].name) != 0)
			return (1);
	return (other_checks_deregister(run, &services));
}

const struct command_spec services_deregister_spec = {
	.usage = "services deregister [options] [FILE...]",
	.about =
	    "Deregisters services from the local agent: either those defined "
	    "in the given configuration files, with all checks in these files, "
	    "or the one given by -id.",
	.options = deregister_options,
	.work = deregister_work,
};
