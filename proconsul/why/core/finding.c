/*
 * Collects findings in the order of their causes; see judge.h.
 *
 * Tests  tests/proconsul/why_test.c
 */
#include "judge.h"

static const struct {
	const char *word;
	bool has_beginning;
} causes[CAUSE_COUNT] = {
#define X(id, word, has_beginning) { word, has_beginning },
	CAUSES(X)
#undef X
};

bool
finding_has_beginning(const struct finding *finding)
{
	for (size_t i = 0; i < CAUSE_COUNT; i++)
		if (slice_is(finding->cause, causes[i].word))
			return (causes[i].has_beginning);
	return (false);
}

struct finding *
finding_add(
    struct judge *j, enum cause cause, struct slice text, struct slice advice)
{
	size_t count = j->findings[cause].count++;
	struct finding *all =
	    array_grow(j->arena, j->findings[cause].items, count, sizeof(*all));

	j->findings[cause].items = all;
	all[count] = (struct finding){
		.cause = slice_of_text(causes[cause].word),
		.keeps_out = true,
		.text = text,
		.advice = advice,
	};
	return (&all[count]);
}

struct finding *
finding_add_row(struct judge *j, enum cause cause,
    const struct check_service_node *row, struct slice text,
    struct slice advice)
{
	struct finding *finding = finding_add(j, cause, text, advice);

	finding->node = row->node->node;
	if (row->service == NULL) {
		finding->text = SAY(j, "node %.*s: %.*s",
		    SLICE_ARGS(finding->node), SLICE_ARGS(text));
		return (finding);
	}
	finding->service_id = row->service->id;
	finding->text =
	    SAY(j, "%.*s on %.*s: %.*s", SLICE_ARGS(finding->service_id),
		SLICE_ARGS(finding->node), SLICE_ARGS(text));
	return (finding);
}

void
finding_block(
    struct judge *j, enum cause cause, struct slice text, struct slice advice)
{
	finding_add(j, cause, text, advice);
	j->is_blocked = true;
}

void
finding_add_unknown(struct judge *j, struct slice text)
{
	names_add(&j->report.unknown, j->arena, text);
}

void
findings_collect(struct judge *j)
{
	struct report *r = &j->report;
	size_t count = 0;

	for (size_t c = 0; c < CAUSE_COUNT; c++)
		count += j->findings[c].count;
	r->findings.items =
	    arena_array(j->arena, count + 1, sizeof(*r->findings.items));
	for (size_t c = 0; c < CAUSE_COUNT; c++)
		for (size_t i = 0; i < j->findings[c].count; i++)
			r->findings.items[r->findings.count++] =
			    j->findings[c].items[i];
}
