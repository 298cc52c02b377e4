/* `why`: whether DNS finds a name, and what keeps it or its instances out;
 * or what the mesh does with a call. */
#include "why.h"

#define EXIT_NOT_FOUND 1
#define EXIT_UNKNOWN   2

/* clang-format off */
#define WHY_OPTIONS(F)                                                         \
	F(TEXT, format, "format", "string", "pretty",                          \
	    "Output format: pretty or json.", .initial = "\"pretty\"")       \
	F(TEXT, caller, "from", "service", NULL,                               \
	    "Explain what the service mesh does when this service calls NAME. NAME must then be a service, a virtual DNS name or an IP address.")                \
	F(TEXT, type, "type", "string", NULL,                                  \
	    "The DNS record type to query: " DNS_TYPE_NAMES ". The default is SRV for names like _web._tcp.consul, PTR for IP addresses, and ANY for all other names.")
OPTIONS(why_options, WHY_OPTIONS, CLIENT_FLAGS)
/* clang-format on */

/* Returns 0 if the type is unknown or not given. */
static uint16_t
type_of(const struct why_options *o)
{
	return (o->type != NULL ? dns_type_named(slice_of_text(o->type)) : 0);
}

/* The floor and other names are asked for only if there is something to
 * explain. */
static struct report
name_examine(struct run *run, struct facts *f, uint16_t type)
{
	struct report r;
	bool has_problems;

	facts_set_name(f, &run->arena, type);
	why_get_rows(run, f);
	why_get_marks(run, f);
	why_get_local(run, f);
	why_get_servers(run, f);
	why_get_gateway(run, f);
	if (!why_get_denials(run, f))
		why_note(run, f, "Could not examine all intentions");
	why_get_answers(run, f);
	f->now = wall_now();
	r = report_of(f, &run->arena);
	has_problems =
	    r.findings.count > 0 || !slice_is(r.verdict, VERDICT_FOUND);
	if (has_problems && r.given == 0)
		why_get_others(run, f);
	if (has_problems)
		why_get_floor(run, f);
	why_get_past(run, f, has_problems);
	return (report_of(f, &run->arena));
}

static struct report
report_get(struct run *run, struct facts *f, uint16_t type)
{
	struct report r = { .name = f->argument,
		.verdict = SLICE(VERDICT_UNKNOWN) };
	bool needs_token;

	if (why_get_agent(run, f)) {
		why_get_as_root(run, f);
		r = name_examine(run, f, type);
		needs_token = r.unknown.count > 0 && facts_lack_rights(f);
	} else {
		needs_token = response_status_in(&run->why) == 403;
		why_note(run, f, "Could not get the agent's DNS settings");
		r.unknown = f->unknown;
	}
	if (needs_token)
		why_advise_token(run, &r);
	return (r);
}

/* The facts are in the arena, because the report points into them. */
static struct report
call_report_get(struct run *run, struct slice caller, struct slice dialed)
{
	struct call_facts *c = arena_alloc(&run->arena, sizeof(*c));
	struct report r = { .name = dialed,
		.caller = caller,
		.verdict = SLICE(VERDICT_UNKNOWN) };
	bool has_agent, needs_token;

	c->caller.service = caller;
	c->caller.now = wall_now();
	c->callee.argument = dialed;
	has_agent = why_get_agent(run, &c->caller);
	if (has_agent)
		why_get_as_root(run, &c->caller);
	if (has_agent && why_get_call(run, c)) {
		r = call_report_of(c, &run->arena);
		needs_token = facts_lack_rights(&c->caller);
	} else {
		needs_token = response_status_in(&run->why) == 403;
		why_note(run, &c->caller,
		    "Could not check whether the service mesh allows the call");
		r.unknown = c->caller.unknown;
	}
	if (needs_token)
		why_advise_token(run, &r);
	return (r);
}

/* Returns false after printing what is wrong. */
static bool
arguments_check(const struct run *run, const struct why_options *o)
{
	if (strcmp(o->format, "json") != 0 && strcmp(o->format, "pretty") != 0)
		say_error("Unknown format: %s", o->format);
	else if (o->type != NULL && type_of(o) == 0)
		say_error("Unknown type %s: use " DNS_TYPE_NAMES, o->type);
	else if (o->caller != NULL && (*o->caller == '\0' || o->type != NULL))
		say_error("-from requires a service name, and cannot be "
			  "combined with -type");
	else if (run->argc == 0 || *run->argv[0] == '\0')
		say_error("Missing NAME argument");
	else
		return (run_check_count(run, 1) == 0);
	return (false);
}

static int
why_work(struct run *run, const void *options)
{
	const struct why_options *o = options;
	struct facts facts = {};
	struct report r;

	if (!arguments_check(run, o) || !run_connect(run, &o->client))
		return (EXIT_UNKNOWN);
	facts.argument = slice_of_text(run->argv[0]);
	client_set_timeout(run->client, WHY_PATIENCE);
	if (o->caller != NULL)
		r = call_report_get(
		    run, slice_of_text(o->caller), facts.argument);
	else
		r = report_get(run, &facts, type_of(o));
	if (strcmp(o->format, "json") == 0)
		why_print_json(&r);
	else
		why_print(&run->arena, &r);
	if (slice_is(r.verdict, VERDICT_UNKNOWN))
		return (EXIT_UNKNOWN);
	if (slice_is(r.verdict, VERDICT_NOT_FOUND) ||
	    slice_is(r.verdict, VERDICT_REFUSED))
		return (EXIT_NOT_FOUND);
	return (0);
}

const struct command_spec why_spec = {
	.usage = "why [options] NAME",
	.about =
	    "Checks whether a name resolves in the agent's DNS. For each "
	    "instance that DNS does not return, shows why, since when, "
	    "and what to do. It ends with what has happened to the instances "
	    "in the last hour. NAME is a service, an IP address, or a DNS "
	    "name such as v2.web.service.consul. Exits with 0 if the name "
	    "resolves, 1 if it does not, and 2 if that cannot be "
	    "determined. With -from, explains a call in the service mesh "
	    "instead, and exits with 1 if the call is refused.",
	.options = why_options,
	.work = why_work,
	.flag_status = EXIT_UNKNOWN,
};
