/*
 * Gets the facts about a call in the mesh; see why.h.
 *
 * Errors  functions return false, and run->why is set
 */
#include "common/base/ip.h"
#include "common/model/virtual_ip.h"
#include "proconsul/lib/client_error.h"
#include "proconsul/lib/doc.h"
#include "why.h"

bool
why_get_virtual(struct run *run, struct facts *f)
{
	struct response response;
	struct request request;

	if (!slice_equal(f->question.datacenter, f->agent.datacenter))
		return (true);
	why_request(run, f, &request, "/v1/internal/why/virtual", SLICE(""));
	request_param(&request, f->service.size > 0 ? "service" : "address",
	    arena_text(&run->arena, slice_or(f->service, f->argument)));
	if (run_get_type(run, &request, &virtual_found_type, &f->virtual_ip,
		&response) == ERR_OK)
		return (true);
	/* Consul and earlier releases give us no virtual addresses. */
	if (response_status_in(&run->why) != 404 &&
	    response_error_in(&run->why) != ERROR_NO_METHOD)
		return (false);
	buf_reset(&run->why);
	return (true);
}

/* Get the instances that a service has in the mesh. */
static bool
side_get(struct run *run, struct facts *f)
{
	f->question.kind = QUESTION_CONNECT;
	f->merges_defaults = true;
	f->lookup = LOOKUP_DONE;
	return (why_get_instances(run, f));
}

/* --- What is dialed. --- */

static struct slice
mesh_name_of(const struct node_service *s)
{
	return (
	    s->connect.native ? s->service : s->proxy.destination_service_name);
}

/* Returns the newest instance in the mesh at the address, or a row without a
 * service. */
static struct check_service_node
newest_at(const struct facts *f, const struct node_info *nodes, size_t count,
    struct arena *arena)
{
	struct check_service_node found = {
		.node = arena_alloc(arena, sizeof(*found.node)),
	};

	for (size_t i = 0; i < count; i++)
		for (size_t k = 0; k < nodes[i].services.count; k++) {
			struct node_service *s = &nodes[i].services.items[k];

			if (mesh_name_of(s).size == 0 ||
			    !slice_equal(slice_or(s->address, nodes[i].address),
				f->argument) ||
			    (found.service != NULL &&
				found.service->indexes.modify_index >=
				    s->indexes.modify_index))
				continue;
			found.node->node = nodes[i].node;
			found.service = s;
		}
	return (found);
}

/* The list of nodes lacks the central defaults, so the row is read again. */
static bool
instance_get(struct run *run, struct call_facts *c)
{
	struct facts *f = &c->callee;
	struct check_service_node at;
	struct node_info *nodes;
	size_t count;

	if (!why_get_nodes(run, f, &nodes, &count))
		return (false);
	at = newest_at(f, nodes, count, &run->arena);
	c->dialed = at.service != NULL ? DIALED_INSTANCE : DIALED_OUTSIDE;
	if (at.service == NULL)
		return (true);
	f->service = mesh_name_of(at.service);
	if (!side_get(run, f))
		return (false);
	for (size_t i = 0; i < f->row_count; i++) {
		if (!slice_equal(f->rows[i].node->node, at.node->node) ||
		    !slice_equal(f->rows[i].service->id, at.service->id))
			continue;
		f->rows[0] = f->rows[i];
		f->row_count = 1;
		return (true);
	}
	return (
	    run_explain(run, "the instance at this address cannot be read"));
}

static bool
address_get(struct run *run, struct call_facts *c)
{
	struct facts *f = &c->callee;
	uint64_t number;

	f->argument = ip_text(ip_unmap(ip_parse(f->argument)), &run->arena);
	f->question.datacenter = f->agent.datacenter;
	c->dialed = virtual_ip_parse(f->argument, &number) ? DIALED_VIRTUAL
							   : DIALED_CLAIMED;
	if (!why_get_virtual(run, f))
		return (false);
	f->service = f->virtual_ip.service;
	if (f->service.size > 0)
		return (side_get(run, f));
	return (c->dialed == DIALED_VIRTUAL || instance_get(run, c));
}

static bool
callee_get(struct run *run, struct call_facts *c)
{
	struct facts *f = &c->callee;

	facts_set_name(f, &run->arena, DNS_A);
	if (ip_is_loopback_host(f->argument))
		return (run_explain(
		    run, "for a local port, give the name of its service"));
	if (ip_is_valid(f->argument))
		return (address_get(run, c));
	if (f->question.kind == QUESTION_VIRTUAL && f->question.name.size > 0) {
		c->dialed = DIALED_VIRTUAL;
		f->service = f->question.name;
	} else if (slice_find(f->argument, '.', 0) == SIZE_MAX) {
		c->dialed = DIALED_SERVICE;
		f->service = f->argument;
		f->question.datacenter = f->agent.datacenter;
	} else {
		return (run_explain(run,
		    "a proxy sees only addresses, so give the IP address that "
		    "the caller gets for this name, without a port"));
	}
	return (why_get_virtual(run, f) && side_get(run, f));
}

/* --- Intentions and configuration entries. --- */

/* The list of matches has the most specific intention first. */
static bool
intention_get(struct run *run, struct call_facts *c)
{
	const char *from = arena_text(&run->arena, c->caller.service);
	const char *to = arena_text(&run->arena, c->callee.service);
	const struct json *verdict, *matches;
	struct request check, match;

	why_request(
	    run, &c->caller, &check, "/v1/connect/intentions/check", SLICE(""));
	request_param(&check, "source", from);
	request_param(&check, "destination", to);
	why_request(
	    run, &c->caller, &match, "/v1/connect/intentions/match", SLICE(""));
	request_param(&match, "by", "destination");
	request_param(&match, "name", to);
	if ((verdict = run_get(run, &check)) == NULL ||
	    (matches = run_get(run, &match)) == NULL)
		return (false);
	DOC_FOREACH(one, doc_first(matches)) {
		if (!doc_is(one, "SourceName", from) &&
		    !doc_is(one, "SourceName", "*"))
			continue;
		c->intention = arena_printf(&run->arena, "%s => %s",
		    doc_text(run, one, "SourceName"),
		    doc_text(run, one, "DestinationName"));
		c->has_permissions =
		    doc_first(json_get(one, "Permissions")) != NULL;
		break;
	}
	c->is_allowed =
	    c->has_permissions || doc_is(verdict, "Allowed", "true");
	return (true);
}

static bool
detours_get(struct run *run, struct call_facts *c)
{
	const struct json *answer;
	struct request request;

	why_request(run, &c->caller, &request, "/v1/discovery-chain/",
	    c->callee.service);
	if ((answer = run_get(run, &request)) == NULL)
		return (false);
	DOC_FOREACH(one, json_get(json_get(answer, "Chain"), "Targets")) {
		const char *service = doc_text(run, one, "Service");
		const char *datacenter = doc_text(run, one, "Datacenter");
		struct slice name =
		    arena_printf(&run->arena, "%s in %s", service, datacenter);

		if ((!slice_is(c->callee.service, service) ||
			!slice_is(c->caller.agent.datacenter, datacenter)) &&
		    !slices_have(&c->detours, name))
			names_add(&c->detours, &run->arena, name);
	}
	return (true);
}

/* Servers without virtual addresses may not know this kind of entry. */
static bool
mesh_entry_get(struct run *run, struct call_facts *c)
{
	const struct json *entry;

	if (!c->callee.virtual_ip.is_enabled)
		return (true);
	entry = doc_ask(run, "GET", "/v1/config/mesh/", "mesh", NULL);
	c->is_mesh_only = doc_is(json_get(entry, "TransparentProxy"),
	    "MeshDestinationsOnly", "true");
	return (entry != NULL);
}

bool
why_get_call(struct run *run, struct call_facts *c)
{
	c->callee.agent = c->caller.agent;
	c->caller.question.datacenter = c->caller.agent.datacenter;
	if (!side_get(run, &c->caller) || !callee_get(run, c) ||
	    !mesh_entry_get(run, c))
		return (false);
	why_get_local(run, &c->caller);
	return (c->callee.service.size == 0 ||
		(intention_get(run, c) && detours_get(run, c)));
}
