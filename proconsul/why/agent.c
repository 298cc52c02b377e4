/*
 * Gets the facts that only the agent has; see why.h. Consul lacks
 * /v1/internal/why/, and tells a part of them elsewhere.
 */
#include "common/model/member_status.h"
#include "common/model/shared_types.h"
#include "common/model/trouble_tag.h"
#include "proconsul/lib/doc.h"
#include "why.h"

static void
note(struct run *run, struct facts *f, const char *text)
{
	names_add(&f->unknown, &run->arena, slice_of_text(text));
}

/* --- Settings. --- */

static struct slice
text_of(struct run *run, const struct json *object, const char *key)
{
	return (slice_of_text(doc_text(run, object, key)));
}

static bool
agent_of_self(struct run *run, struct facts *f)
{
	const struct json *self, *c;
	struct request request;

	request_init(&request, &run->arena, "GET", "/v1/agent/self");
	if ((self = run_get(run, &request)) == NULL)
		return (false);
	if ((c = json_get(self, "DebugConfig")) == NULL)
		return (
		    run_explain(run, "its reply contains no configuration"));
	f->agent = (struct why_agent){
		.node = text_of(run, c, "NodeName"),
		.datacenter = text_of(run, c, "Datacenter"),
		.domain = text_of(run, c, "DNSDomain"),
		.alt_domain = text_of(run, c, "DNSAltDomain"),
		.has_port = doc_first(json_get(c, "DNSAddrs")) != NULL,
		.only_passing = doc_is(c, "DNSOnlyPassing", "true"),
		.allow_stale = doc_is(c, "DNSAllowStale", "true"),
		.translates_wan_addresses =
		    doc_is(c, "TranslateWANAddrs", "true"),
		.has_acls = doc_is(c, "ACLsEnabled", "true"),
	};
	return (true);
}

bool
why_get_agent(struct run *run, struct facts *f)
{
	struct response response;
	struct request request;

	request_init(&request, &run->arena, "GET", "/v1/internal/why/agent");
	if (run_get_type(
		run, &request, &why_agent_type, &f->agent, &response) == ERR_OK)
		return (true);
	if (response_status_in(&run->why) != 404)
		return (false);
	buf_reset(&run->why);
	return (agent_of_self(run, f) ||
		run_explain(run, "this agent shows its DNS settings only to a "
				 "token with agent:read"));
}

/* --- Rights. --- */

static void
names_sort(struct slice_list *names)
{
	if (names->count > 0)
		slices_sort_unique(names->items, &names->count);
}

static struct why_names
names_of(struct arena *arena, const struct facts *f)
{
	struct why_names names = {};

	if (f->service.size > 0)
		names_add(&names.services, arena, f->service);
	if (f->question.kind == QUESTION_NODE)
		names_add(&names.nodes, arena, f->question.name);
	for (size_t i = 0; i < f->row_count; i++) {
		names_add(&names.nodes, arena, f->rows[i].node->node);
		if (f->rows[i].service != NULL)
			names_add(&names.services, arena,
			    f->rows[i].service->service);
	}
	names_sort(&names.services);
	names_sort(&names.nodes);
	return (names);
}

/* The answer keeps the order of the names. */
static void
rights_get(struct run *run, struct facts *f)
{
	struct why_names names = names_of(&run->arena, f);
	struct response response;
	struct request request;
	struct buf body = {};

	json_from_type(&why_names_type, &names, &body);
	request_init(&request, &run->arena, "POST", "/v1/internal/why/rights");
	request.body = buf_slice(&body);
	f->has_rights = run_get_type(run, &request, &why_rights_type,
			    &f->rights, &response) == ERR_OK;
	buf_deinit(&body);
	if (!f->has_rights && response_status_in(&run->why) == 404)
		note(run, f,
		    "This agent does not report the permissions of its DNS "
		    "token. That token needs service:read and node:read.");
	else if (!f->has_rights)
		why_note(
		    run, f, "Could not get the permissions of the DNS token");
	buf_reset(&run->why);
}

/* --- Services that are not synced. --- */

/* Any service of such an agent may be missing from the catalog. */
static bool
sync_of_services(struct run *run, struct facts *f)
{
	const struct json *all = doc_get(run, "/v1/agent/services");
	struct why_unsynced *rows;

	if (all == NULL)
		return (false);
	rows = arena_array(&run->arena, all->count + 1, sizeof(*rows));
	f->sync.unsynced.items = rows;
	DOC_FOREACH(s, all) {
		const struct json *proxy = json_get(s, "Proxy");

		rows[f->sync.unsynced.count++] = (struct why_unsynced){
			.service_id = text_of(run, s, "ID"),
			.service = text_of(run, s, "Service"),
			.destination =
			    proxy == NULL
				? SLICE("")
				: text_of(run, proxy, "DestinationServiceName"),
		};
	}
	return (true);
}

static void
sync_get(struct run *run, struct facts *f)
{
	struct response response;
	struct request request;

	if (daemon_is_away(f->agent.healthd))
		return;
	request_init(&request, &run->arena, "GET", "/v1/internal/why/sync");
	if (run_get_type(run, &request, &why_sync_type, &f->sync, &response) ==
	    ERR_OK)
		return;
	if (response_status_in(&run->why) == 404) {
		buf_reset(&run->why);
		if (f->lookup != LOOKUP_DONE || sync_of_services(run, f))
			return;
	}
	why_note(run, f, "Could not list the services of this agent");
}

/* --- Nodes that report faults. --- */

/* An agent that does not know the filter sends all members. */
static void
troubled_get(struct run *run, struct facts *f)
{
	const char *alive = run_printf(run, "%d", MEMBER_ALIVE);
	const struct json *members;
	struct request request;
	struct pair *nodes;

	request_init(&request, &run->arena, "GET", "/v1/agent/members");
	request_param(&request, "filter", TROUBLE_TAG " in Tags");
	if ((members = run_get(run, &request)) == NULL) {
		why_note(run, f, "Could not list the nodes that report faults");
		return;
	}
	nodes = arena_array(&run->arena, members->count + 1, sizeof(*nodes));
	f->troubled.items = nodes;
	DOC_FOREACH(m, members) {
		const struct json *tags = json_get(m, "Tags");

		if (tags != NULL && json_get(tags, TROUBLE_TAG) != NULL &&
		    doc_is(m, "Status", alive))
			nodes[f->troubled.count++] =
			    (struct pair){ text_of(run, m, "Name"),
				    text_of(run, tags, TROUBLE_TAG) };
	}
}

/* --- Instances that the servers cannot share. --- */

static bool
has_unshared_rows(const struct facts *f)
{
	for (size_t i = 0; i < f->row_count; i++)
		if (f->rows[i].service != NULL &&
		    !shared_node_is_any(f->rows[i].node->node))
			return (true);
	return (false);
}

/* Proxies and gateways have other names than the service that is asked for. */
static void
sharing_get(struct run *run, struct facts *f)
{
	struct response response;
	struct request request;

	request_init(&request, &run->arena, "GET", "/v1/internal/why/sharing");
	if (!facts_are_of_mesh(f))
		request_param(
		    &request, "service", arena_text(&run->arena, f->service));
	if (run_get_type(run, &request, &why_sharing_type, &f->sharing,
		&response) != ERR_OK &&
	    response_status_in(&run->why) != 404)
		why_note(run, f,
		    "Could not list the service instances that are registered "
		    "with only one server although shared_services is set");
	buf_reset(&run->why);
}

/* --- Proxies without an agent. --- */

static bool
has_rows_without_agent(const struct facts *f)
{
	for (size_t i = 0; i < f->row_count; i++)
		if (!row_has_runner(&f->rows[i]))
			return (true);
	return (false);
}

static void
served_get(struct run *run, struct facts *f)
{
	struct response response;
	struct request request;

	request_init(&request, &run->arena, "GET", "/v1/internal/why/proxies");
	request_param(&request, "service", arena_text(&run->arena, f->service));
	if (run_get_type(run, &request, &served_proxies_type, &f->served,
		&response) != ERR_OK &&
	    response_status_in(&run->why) != 404)
		why_note(run, f,
		    "Could not ask the servers which proxies are connected to "
		    "them");
	buf_reset(&run->why);
}

void
why_get_local(struct run *run, struct facts *f)
{
	if (f->lookup == LOOKUP_DONE && f->agent.has_acls)
		rights_get(run, f);
	if (f->service.size > 0)
		sync_get(run, f);
	if (f->lookup != LOOKUP_DONE ||
	    !slice_equal(f->question.datacenter, f->agent.datacenter))
		return;
	troubled_get(run, f);
	if (f->failover.size == 0 && has_unshared_rows(f))
		sharing_get(run, f);
	if (f->failover.size == 0 && f->service.size > 0 &&
	    has_rows_without_agent(f))
		served_get(run, f);
}
