/*
 * Reports: what `acl setup` has learnt at one agent, for runs that cannot reach
 * that agent. Each is a key in the agent's datacenter; see setup.h.
 */
#include "setup.h"

#define PREFIX "_acl-setup/"

const char *
setup_report_key(struct run *run, const char *policy)
{
	return (run_printf(run, PREFIX "%s", policy));
}

static bool
ask(struct setup *s, const char *method, const char *policy,
    const struct json *body, struct response *response)
{
	struct run *run = s->run;
	struct request request;

	request_init_key(&request, &run->arena, method,
	    slice_of_text(setup_report_key(run, policy)));
	if (body != NULL)
		request.body = doc_encode(run, body);
	if (strcmp(method, "GET") == 0)
		request_param(&request, "raw", "");
	if (client_ask(s->home, &request, response, &run->why) == ERR_OK) {
		if (response->status == 200 || response->status == 404)
			return (true);
		response_why(response, &run->why);
	}
	run_fail(run, "Error accessing the KV key %s",
	    setup_report_key(run, policy));
	return (false);
}

int
setup_report_read(struct setup *s, struct setup_agent *agent)
{
	struct response response;

	agent->report = NULL;
	if (!ask(s, "GET", agent->policy, NULL, &response))
		return (1);
	/* A key that holds something else counts as no report. */
	if (response.status == 200)
		agent->report = run_parse(s->run, response.body);
	buf_reset(&s->run->why);
	return (0);
}

int
setup_report_write(
    struct setup *s, struct setup_agent *agent, const struct json *report)
{
	struct response response;

	if (report == NULL && agent->report == NULL)
		return (0);
	agent->report = report;
	return (!ask(s, report != NULL ? "PUT" : "DELETE", agent->policy,
	    report, &response));
}
