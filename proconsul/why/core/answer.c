/*
 * Lets the answer of dnsd decide the verdict; see judge.h. The other steps
 * explain it by the catalog, which DNS may see otherwise: through its cache,
 * another view, or its recursors.
 *
 * Tests  tests/proconsul/why_test.c,
 *        tests/system/commands/command_output_test.py
 */
#include "common/base/called.h"
#include "judge.h"

static void
stale_add(struct judge *j, const char *subject)
{
	struct slice age = j->facts->answer.error;

	finding_add(j, CAUSE_DNS_STALE,
	    SAY(j, "%s from data that no leader has confirmed%s%.*s", subject,
		age.size > 0 ? ", " : "", SLICE_ARGS(age)),
	    ADVICE_SLICE("The answers do not reflect new changes or failed "
			 "checks, and names that were not queried recently may "
			 "fail to resolve. See `proconsul status`."))
	    ->keeps_out = false;
}

/* dnsd also fails for an address that nothing has, but then gives no cause. */
static bool
has_failed(const struct facts *f)
{
	return (
	    slice_is(f->answer.code, "SERVFAIL") &&
	    (f->question.kind != QUESTION_REVERSE || f->answer.error.size > 0));
}

static struct slice
absence_judge(struct judge *j, struct slice expected)
{
	const struct why_answer *a = &j->facts->answer;

	if (has_failed(j->facts) && !j->is_blocked)
		finding_add(j, CAUSE_DNS_FAILS,
		    SAY(j, "DNS answers SERVFAIL%s%.*s",
			a->error.size > 0 ? ": " : "", SLICE_ARGS(a->error)),
		    ADVICE_SLICE(
			"See `proconsul status`, and the agent's log."));
	else if (j->report.given > 0 || slice_is(expected, VERDICT_FOUND))
		finding_add(j, CAUSE_DNS_DIFFERS,
		    SAY(j,
			"DNS answers with the response code %.*s and no "
			"records",
			SLICE_ARGS(a->code)),
		    SLICE(
			"DNS may be using an outdated copy of the catalog. Try "
			"again, and check the setting dns_config.use_cache."));
	j->report.given = 0;
	return (SLICE(VERDICT_NOT_FOUND));
}

/* What would keep the name out does not, so it becomes a remark. */
static void
surplus_judge(struct judge *j)
{
	const struct facts *f = j->facts;

	finding_add(j, CAUSE_DNS_DIFFERS,
	    SLICE("DNS resolves the name, although according to the catalog it "
		  "should not"),
	    f->question.kind == QUESTION_REFUSED ||
		    f->question.kind == QUESTION_REVERSE
		? SLICE("The answer comes from the agent's recursors.")
		: SLICE("DNS may be using an outdated copy of the catalog. Try "
			"again, and check the setting dns_config.use_cache."));
	for (size_t c = 0; c < CAUSE_COUNT; c++)
		for (size_t i = 0; i < j->findings[c].count; i++)
			j->findings[c].items[i].keeps_out = false;
}

/* Without a leader, DNS has only the views that it has used before. */
static struct slice
silence_judge(struct judge *j, struct slice expected)
{
	const struct facts *f = j->facts;

	if (f->lacks_leader)
		stale_add(j, "The agent answers");
	if (!slice_is(expected, VERDICT_FOUND))
		return (expected);
	if (f->lacks_leader)
		finding_add_unknown(
		    j, SLICE("There is no leader, so the name resolves only if "
			     "the agent's DNS server has it cached. The DNS "
			     "server could not be queried."));
	return (f->lacks_leader || f->dns == DNS_IS_SILENT
		    ? SLICE(VERDICT_UNKNOWN)
		    : expected);
}

struct slice
judge_answer(struct judge *j, struct slice expected)
{
	const struct why_answer *a = &j->facts->answer;

	if (j->facts->dns != DNS_HAS_ANSWERED)
		return (silence_judge(j, expected));
	if (a->is_stale)
		stale_add(j, "DNS answers");
	if (a->records == 0 || !slice_is(a->code, "NOERROR"))
		return (absence_judge(j, expected));
	if (j->report.given == 0 && a->addresses == 0 && j->has_dead_end)
		return (SLICE(VERDICT_NOT_FOUND));
	if (slice_is(expected, VERDICT_NOT_FOUND))
		surplus_judge(j);
	return (SLICE(VERDICT_FOUND));
}
