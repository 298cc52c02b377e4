/*
 * Takes the steps of judge.h, and gives the verdict; see report.h.
 *
 * Tests  tests/proconsul/why_test.c, tests/system/status/why_test.py
 */
#include "judge.h"

static bool
has_own_token(const struct facts *f)
{
	return (f->query != NULL && f->query->token.size > 0);
}

/* Proxies and gateways have names of their own, and any service may have an
 * address. */
static bool
may_hide(const struct facts *f)
{
	const struct why_rights *r = &f->rights;

	if (f->lookup != LOOKUP_DONE || !f->agent.has_acls ||
	    f->question.kind == QUESTION_VIRTUAL)
		return (false);
	if (!f->has_rights || f->is_filtered)
		return (true);
	if (f->question.kind == QUESTION_NODE)
		return (names_have(&r->hidden.nodes, f->question.name));
	if (facts_are_of_mesh(f) || f->question.kind == QUESTION_REVERSE)
		return (!r->sees_all_nodes || !r->sees_all_services);
	return (
	    !r->sees_all_nodes || names_have(&r->hidden.services, f->service));
}

static struct slice
hidden_text(const struct judge *j)
{
	const struct facts *f = j->facts;

	if (f->question.kind == QUESTION_NODE)
		return (SAY(j,
		    "ACLs may hide this node from you: your token needs "
		    "node:read on \"%.*s\".",
		    SLICE_ARGS(f->question.name)));
	return (SAY(j,
	    "ACLs may hide instances from you: to see an instance, your token "
	    "needs service:read on its service and node:read on its node."));
}

/* A prepared query with a token of its own returns the same to anybody. */
static struct slice
verdict_of(const struct judge *j)
{
	const struct facts *f = j->facts;

	if (j->is_blocked)
		return (SLICE(VERDICT_NOT_FOUND));
	if (f->lookup == LOOKUP_FAILED)
		return (SLICE(VERDICT_UNKNOWN));
	if (f->question.kind == QUESTION_ADDRESS)
		return (SLICE(VERDICT_FOUND));
	if (j->report.given > 0 || f->virtual_ip.address.size > 0)
		return (j->is_unsure ? SLICE(VERDICT_UNKNOWN)
				     : SLICE(VERDICT_FOUND));
	return (j->is_partial && !has_own_token(f) ? SLICE(VERDICT_UNKNOWN)
						   : SLICE(VERDICT_NOT_FOUND));
}

struct report
report_of(const struct facts *f, struct arena *arena)
{
	struct judge j = { .facts = f,
		.arena = arena,
		.report = { .name = f->name, .instances = f->row_count } };

	j.report.counts_nodes = f->question.kind == QUESTION_NODE ||
				f->question.kind == QUESTION_REVERSE;
	j.is_partial = may_hide(f);
	for (size_t i = 0; i < f->unknown.count; i++)
		finding_add_unknown(&j, f->unknown.items[i]);
	if (j.is_partial)
		finding_add_unknown(&j, hidden_text(&j));
	judge_agent(&j);
	if (f->lookup == LOOKUP_DONE && f->agent.has_acls && !has_own_token(f))
		judge_token(&j);
	judge_rows(&j);
	judge_deployed(&j);
	judge_not_run(&j);
	judge_timeline(&j);
	judge_copies(&j);
	judge_unshared(&j);
	judge_sync(&j);
	judge_troubled(&j);
	judge_served(&j);
	judge_gateway(&j);
	judge_name(&j);
	if (j.is_blocked)
		j.report.given = 0;
	j.report.verdict = judge_answer(&j, verdict_of(&j));
	if (j.report.given == 0 && f->lookup == LOOKUP_DONE &&
	    !slice_is(j.report.verdict, VERDICT_FOUND))
		judge_files(&j);
	findings_collect(&j);
	return (j.report);
}
