/*
 * Names the instances that a deployment keeps out of traffic; see judge.h. The
 * report cannot tell whether that deployment still runs.
 *
 * Tests  tests/system/catalog/deploy_test.py
 */
#include "common/base/called.h"
#include "common/model/deploy_types.h"
#include "common/model/traffic_mark_types.h"
#include "judge.h"

struct finding *
judge_deployed_row(
    struct judge *j, const struct check_service_node *row, struct slice cure)
{
	return (finding_add_row(j, CAUSE_OUT_OF_TRAFFIC, row,
	    SLICE("a deployment has taken it out of traffic"),
	    SAY(j,
		ADVICE("Unless `proconsul deploy` is still running on its "
		       "machine, deploy a working version there. %.*s"),
		SLICE_ARGS(cure))));
}

/* A version that fails at its start has no row, only the mark of the old one. */
void
judge_deployed(struct judge *j)
{
	const struct facts *f = j->facts;

	for (size_t i = 0; i < f->mark_count; i++) {
		const struct traffic_mark *w = &f->marks[i].traffic_mark;
		struct node_service service = { .id = slice_or(w->bound_to,
						    w->service_id) };
		struct node node = { .node = w->node };
		const struct check_service_node row = { .node = &node,
			.service = &service };
		struct finding *finding;

		if (f->marks[i].is_registered ||
		    deploy_machine_of(w->reason).size == 0 ||
		    !slice_equal_fold(w->service_name, f->service))
			continue;
		finding = judge_deployed_row(j, &row, judge_mark_cure(j, &row));
		finding->output = SAY(j, "%.*s; it has not registered again",
		    SLICE_ARGS(w->reason));
	}
}
