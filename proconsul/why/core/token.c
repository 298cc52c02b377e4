/*
 * Judges the rights of the token that DNS uses on the agent; see judge.h.
 *
 * Tests  tests/proconsul/why_test.c, tests/system/status/why_test.py
 */
#include "common/base/called.h"
#include "judge.h"

/* The agent tells the accessor and the setting only with acl:read. */
static struct slice
token_text(const struct judge *j)
{
	const struct why_rights *r = &j->facts->rights;

	if (r->setting.size > 0 && r->accessor_id.size > 0)
		return (SAY(j, "the DNS token (acl.tokens.%.*s, %.*s)",
		    SLICE_ARGS(r->setting), SLICE_ARGS(r->accessor_id)));
	if (r->setting.size > 0)
		return (SAY(j, "the DNS token (acl.tokens.%.*s)",
		    SLICE_ARGS(r->setting)));
	if (r->accessor_id.size > 0)
		return (SLICE("the DNS token (the anonymous token)"));
	return (SLICE("the DNS token"));
}

static struct slice
right_advice(const struct judge *j, const char *resource)
{
	return (SAY(j,
	    ADVICE("Give that token %s:read, or give the agent a DNS token "
		   "with the templated policy builtin/dns: proconsul acl "
		   "set-agent-token dns SECRET"),
	    resource));
}

static void
service_deny(struct judge *j, struct slice service)
{
	struct slice text =
	    SAY(j, "Service %.*s: %.*s lacks service:read on it",
		SLICE_ARGS(service), SLICE_ARGS(token_text(j)));

	for (size_t i = 0; i < j->findings[CAUSE_TOKEN_SERVICE].count; i++)
		if (slice_equal(
			j->findings[CAUSE_TOKEN_SERVICE].items[i].text, text))
			return;
	finding_add(j, CAUSE_TOKEN_SERVICE, text, right_advice(j, "service"));
}

static void
doubt(struct judge *j, struct slice text)
{
	j->is_unsure = true;
	finding_add_unknown(j, text);
}

static bool
is_anything_denied(const struct why_rights *r)
{
	return (r->is_unknown ||
		r->denied.services.count + r->denied.nodes.count > 0);
}

/* Returns whether the service is denied under every name that counts. The name
 * as asked counts in the mesh; else the spelling of each instance does. */
static bool
is_service_denied(const struct facts *f)
{
	const struct slice_list *denied = &f->rights.denied.services;

	for (size_t i = 0; i < f->row_count && !facts_are_of_mesh(f); i++)
		if (f->rows[i].service != NULL &&
		    !names_have(denied, f->rows[i].service->service))
			return (false);
	return (f->service.size > 0 && names_have(denied, f->service));
}

void
judge_token(struct judge *j)
{
	const struct facts *f = j->facts;
	const struct why_rights *r = &f->rights;
	bool is_remote =
	    f->question.datacenter.size > 0 &&
	    !slice_equal(f->question.datacenter, f->agent.datacenter);
	const struct slice set =
	    ADVICE_SLICE("Give the agent another DNS token: proconsul acl "
			 "set-agent-token dns SECRET");

	if (!f->has_rights) {
		j->is_unsure = true;
	} else if (f->question.kind == QUESTION_QUERY && f->query == NULL &&
		   is_anything_denied(r)) {
		doubt(j, SLICE("The DNS token is not allowed to read some "
			       "services or nodes. This affects the result "
			       "unless the prepared query has its own token."));
	} else if (r->is_unknown) {
		finding_block(j, CAUSE_TOKEN_UNKNOWN,
		    SAY(j,
			"The servers do not recognize %.*s: it does not exist "
			"or has expired",
			SLICE_ARGS(token_text(j))),
		    set);
	} else if (is_remote && r->is_local) {
		finding_block(j, CAUSE_TOKEN_LOCAL,
		    SAY(j,
			"Datacenter %.*s does not accept %.*s, because it is a "
			"local token",
			SLICE_ARGS(f->question.datacenter),
			SLICE_ARGS(token_text(j))),
		    set);
	} else if ((is_remote || f->failover.size > 0) &&
		   r->names_datacenters) {
		doubt(j, SLICE("The permissions of the DNS token depend on the "
			       "datacenter, and could be checked only for the "
			       "local datacenter."));
	} else {
		j->denied = r->denied;
		if (!is_service_denied(f))
			return;
		service_deny(j, f->service);
		j->is_blocked = true;
	}
}

bool
judge_token_row(struct judge *j, const struct check_service_node *row)
{
	bool lacks_node = names_have(&j->denied.nodes, row->node->node);
	bool lacks_service =
	    row->service != NULL &&
	    names_have(&j->denied.services, row->service->service);

	if (lacks_service)
		service_deny(j, row->service->service);
	if (lacks_node)
		finding_add_row(j, CAUSE_TOKEN_NODE, row,
		    SAY(j, "%.*s lacks node:read on the node",
			SLICE_ARGS(token_text(j))),
		    right_advice(j, "node"));
	return (!lacks_node && !lacks_service);
}
