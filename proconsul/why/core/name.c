/*
 * Judges a name that has no instances at all, and suggests others; see judge.h.
 *
 * Tests  tests/proconsul/why_test.c, tests/system/status/why_test.py
 */
#include "common/base/called.h"
#include "common/model/shared_node.h"
#include "judge.h"

/* --- The form of the name. --- */

/* Returns whether a name asks for something in the agent's own datacenter. */
static bool
asks_for_something(const struct judge *j, struct slice name)
{
	struct question q;

	facts_route(j->facts, name, j->facts->question.type, &q);
	return (q.name.size > 0 &&
		slice_equal(q.datacenter, j->facts->agent.datacenter));
}

/* Returns the name with its last labels replaced by the domain, or else its
 * first label as a service. */
static struct slice
name_mended(const struct judge *j)
{
	const struct facts *f = j->facts;
	size_t first = slice_find(f->name, '.', 0);

	for (size_t end = f->name.size; end > 0; end--) {
		struct slice name;

		if (end < f->name.size && f->name.data[end] != '.')
			continue;
		name = SAY(j, "%.*s.%.*s", SLICE_ARGS(slice_head(f->name, end)),
		    SLICE_ARGS(f->agent.domain));
		if (asks_for_something(j, name))
			return (name);
	}
	return (SAY(j, "%.*s.service.%.*s",
	    SLICE_ARGS(
		first == SIZE_MAX ? f->name : slice_head(f->name, first)),
	    SLICE_ARGS(f->agent.domain)));
}

/* A dot or an odd byte in the name of a service makes DNS look for another. */
static bool
is_carried(const struct judge *j, struct slice service)
{
	struct question q;

	facts_route(j->facts,
	    SAY(j, "%.*s.service.%.*s", SLICE_ARGS(service),
		SLICE_ARGS(j->facts->agent.domain)),
	    DNS_ANY, &q);
	return (slice_equal_fold(q.name, service));
}

static bool
is_meant(const struct facts *f, struct slice service)
{
	struct slice rest;

	if (slice_equal_fold(service, f->argument))
		return (true);
	if (service.size >= f->name.size)
		return (false);
	rest = slice_tail(f->name, service.size);
	return (slice_equal_fold(slice_head(f->name, service.size), service) &&
		slice_starts_with(rest, SLICE(".service.")));
}

/* Returns the service that is meant if DNS cannot carry its name, or else an
 * empty text. */
static struct slice
unfit_service(const struct judge *j)
{
	const struct slice_list *known = &j->facts->known;

	for (size_t i = 0; i < known->count; i++)
		if (is_meant(j->facts, known->items[i]) &&
		    !is_carried(j, known->items[i]))
			return (known->items[i]);
	return (SLICE(""));
}

/* Returns whether the argument can be no question at all, or one for something
 * else than was typed. */
static bool
is_unfit(const struct judge *j)
{
	const struct facts *f = j->facts;
	const struct question *q = &f->question;

	if (q->kind == QUESTION_REVERSE)
		return (false);
	if (name_is_escaped(q->tag) || name_is_escaped(q->port) ||
	    name_is_escaped(q->datacenter) ||
	    (name_is_escaped(q->name) && f->row_count == 0))
		return (true);
	return (
	    f->wire.size <= 1 || (slice_find(f->argument, '.', 0) == SIZE_MAX &&
				     !is_carried(j, f->argument)));
}

static void
form_judge(struct judge *j)
{
	const struct facts *f = j->facts;

	if (is_unfit(j))
		finding_block(j, CAUSE_NAME_UNFIT,
		    SLICE("This is not a valid DNS name"),
		    SLICE("Each label of a DNS name must have 1 to 63 ASCII "
			  "letters, digits or dashes. The whole name may have "
			  "up to 253 characters."));
	else if (f->question.kind == QUESTION_REFUSED)
		finding_block(j, CAUSE_WRONG_DOMAIN,
		    SAY(j, "The name is not in this agent's domain, %.*s%s%.*s",
			SLICE_ARGS(f->agent.domain),
			f->agent.alt_domain.size > 0 ? " or " : "",
			SLICE_ARGS(f->agent.alt_domain)),
		    name_is_of_host(f->name)
			? SAY(j, "Try %.*s", SLICE_ARGS(name_mended(j)))
			: SLICE("Give a name or an IP address, without scheme, "
				"port or path."));
	else
		finding_block(j, CAUSE_WRONG_FORM,
		    SLICE("The name does not refer to a service, node, "
			  "prepared query or address"),
		    SAY(j,
			"The form is [TAG.]NAME.service[.DATACENTER].%.*s. In "
			"place of `service`, you can write `node`, `query`, "
			"`connect` or `ingress`. A named port follows "
			"`service`, as in NAME.service.PORT.port.",
			SLICE_ARGS(f->agent.domain)));
}

/* --- Names that the catalog lacks. --- */

static struct slice
node_advice(struct slice node)
{
	if (shared_node_is_of_machine(node))
		return (SLICE("The node of a machine goes with its last shared "
			      "instance. Register an instance there again."));
	return (SLICE("Its agent has left the cluster, or has been down for a "
		      "long time. Start the agent, and join it to the "
		      "cluster."));
}

static void
removal_add(struct judge *j)
{
	const struct removal *r = &j->facts->removal;
	struct finding *finding;

	if (r->service_id.size == 0)
		finding = finding_add(j, CAUSE_DEREGISTERED,
		    SAY(j, "Node %.*s is deregistered", SLICE_ARGS(r->node)),
		    node_advice(r->node));
	else
		finding = finding_add(j, CAUSE_DEREGISTERED,
		    SAY(j,
			"The last instance, %.*s on %.*s, is "
			"deregistered%s%.*s",
			SLICE_ARGS(r->service_id), SLICE_ARGS(r->node),
			r->writer.size > 0 ? " " : "", SLICE_ARGS(r->writer)),
		    SLICE("Register the instance again. An instance is also "
			  "deregistered when its agent leaves, or when a check "
			  "stays critical for longer than its "
			  "deregister_critical_service_after."));
	finding->node = r->node;
	finding->service_id = r->service_id;
	finding->since = r->time;
}

static void
mesh_judge(struct judge *j)
{
	struct slice service = j->facts->service;

	if (j->facts->question.kind == QUESTION_INGRESS)
		finding_add(j, CAUSE_NO_GATEWAY,
		    SAY(j, "No registered ingress gateway serves %.*s",
			SLICE_ARGS(service)),
		    SLICE("List the service in an ingress-gateway "
			  "configuration entry, and start that gateway."));
	else
		finding_add(j, CAUSE_NO_PROXY,
		    SAY(j,
			"No proxy or Connect-native instance of %.*s is "
			"registered",
			SLICE_ARGS(service)),
		    SLICE("Add connect { sidecar_service {} } to the "
			  "definition of the service."));
}

static void
absence_judge(struct judge *j)
{
	const struct facts *f = j->facts;
	const struct question *q = &f->question;

	for (size_t i = 0; i < f->elsewhere.count; i++)
		finding_add(j, CAUSE_OTHER_DATACENTER,
		    SAY(j, "Service %.*s is registered in %.*s, not in %.*s",
			SLICE_ARGS(f->service),
			SLICE_ARGS(f->elsewhere.items[i]),
			SLICE_ARGS(q->datacenter)),
		    SAY(j, "Try %.*s.service.%.*s.%.*s", SLICE_ARGS(f->service),
			SLICE_ARGS(f->elsewhere.items[i]),
			SLICE_ARGS(f->agent.domain)));
	if (f->removal.time.size > 0)
		removal_add(j);
	else if (f->elsewhere.count > 0)
		return;
	else if (facts_are_of_mesh(f))
		mesh_judge(j);
	else if (q->kind == QUESTION_REVERSE)
		finding_add(j, CAUSE_NOT_REGISTERED,
		    SLICE("No node or service has this address"),
		    SLICE("The agent forwards the DNS query to its recursors, "
			  "if it has any."));
	else if (q->kind == QUESTION_NODE)
		finding_add(j, CAUSE_NOT_REGISTERED,
		    SAY(j, "No node %.*s is registered in %.*s",
			SLICE_ARGS(q->name), SLICE_ARGS(q->datacenter)),
		    SLICE("Start its agent, and join it to the cluster."));
	else
		finding_add(j, CAUSE_NOT_REGISTERED,
		    SAY(j, "No service %.*s is registered in %.*s",
			SLICE_ARGS(f->service), SLICE_ARGS(q->datacenter)),
		    SLICE("Register the service. If another agent should have "
			  "registered it, run this command on that agent's "
			  "node."));
}

/* A local service that has not reached the catalog is cause enough. */
static bool
is_explained(const struct judge *j)
{
	return (j->findings[CAUSE_SYNC_REFUSED].count > 0 ||
		j->findings[CAUSE_SYNC_PENDING].count > 0);
}

/* In web.service.query.port.consul, "port" is taken for a datacenter. */
static struct slice
datacenter_advice(const struct judge *j)
{
	const struct facts *f = j->facts;

	if (slice_equal(f->question.datacenter, QUESTION_PORT_LABEL))
		return (SAY(j,
		    "To ask for a named port, write "
		    "NAME.service.PORT.port.%.*s.%.*s. "
		    "The datacenter is required if the port has a name such as "
		    "`service` or `query`.",
		    SLICE_ARGS(f->agent.datacenter),
		    SLICE_ARGS(f->agent.domain)));
	return (ADVICE_SLICE("To list the known datacenters, run "
			     "`proconsul catalog datacenters`."));
}

void
judge_name(struct judge *j)
{
	const struct facts *f = j->facts;
	const struct question *q = &f->question;
	bool is_service =
	    f->lookup == LOOKUP_NONE || q->kind == QUESTION_SERVICE;
	struct slice unfit;

	if (q->kind == QUESTION_ADDRESS &&
	    q->type == (q->address_size == 4 ? DNS_AAAA : DNS_A))
		finding_block(j, CAUSE_WRONG_TYPE,
		    SLICE("The IP version of the address in the name does not "
			  "match the record type"),
		    SAY(j, "Query the record type %s instead.",
			q->address_size == 4 ? "A" : "AAAA"));
	if (j->report.given > 0 || q->kind == QUESTION_ADDRESS)
		return;
	unfit = is_service ? unfit_service(j) : SLICE("");
	if (unfit.size > 0) {
		finding_add(j, CAUSE_NAME_UNFIT,
		    SAY(j,
			"Service \"%.*s\" is registered, but its name is not "
			"valid in DNS",
			SLICE_ARGS(unfit)),
		    SLICE("Use a service name of up to 63 ASCII letters, "
			  "digits and dashes."));
	} else if (f->lookup == LOOKUP_NONE || is_unfit(j)) {
		form_judge(j);
	} else if (f->lookup == LOOKUP_NO_DATACENTER) {
		finding_block(j, CAUSE_NO_DATACENTER,
		    SAY(j, "The datacenter %.*s is unknown to the servers",
			SLICE_ARGS(q->datacenter)),
		    datacenter_advice(j));
		j->report.near =
		    names_near(&f->datacenters, q->datacenter, j->arena);
	} else if (f->lookup == LOOKUP_NO_QUERY) {
		finding_block(j, CAUSE_NO_QUERY,
		    SAY(j, "No prepared query in %.*s matches %.*s",
			SLICE_ARGS(q->datacenter), SLICE_ARGS(q->name)),
		    SLICE("Create the prepared query with POST /v1/query."));
		j->report.near = names_near(&f->known, q->name, j->arena);
	} else if (f->outside.count > 0) {
		judge_destination(j, f, true);
	} else if (f->lookup == LOOKUP_DONE && q->kind == QUESTION_VIRTUAL) {
		if (judge_virtual(j, f) && q->type != DNS_A &&
		    q->type != DNS_ANY)
			finding_block(j, CAUSE_WRONG_TYPE,
			    SLICE("A name of the form SERVICE.virtual.consul "
				  "resolves only to an IPv4 address"),
			    SLICE("Query the record type A instead."));
	} else if (f->lookup == LOOKUP_DONE && f->row_count == 0 &&
		   !is_explained(j)) {
		if (!j->is_partial)
			absence_judge(j);
		j->report.near = names_near(&f->known,
		    f->service.size > 0 ? f->service : q->name, j->arena);
	}
}
