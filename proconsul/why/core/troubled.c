/*
 * Judges the nodes whose agents report faults by gossip; see judge.h.
 *
 * Tests  tests/system/catalog/sync_failures_test.py
 */
#include <string.h>

#include "common/base/called.h"
#include "judge.h"

static void
trouble_add(struct judge *j, const struct pair *node, const char *effect)
{
	struct finding *finding = finding_add(j, CAUSE_NODE_TROUBLED,
	    SAY(j, "The agent of %.*s reports faults (%.*s), so %s",
		SLICE_ARGS(node->key), SLICE_ARGS(node->value), effect),
	    ADVICE_SLICE("Run `proconsul status` on the node."));

	finding->keeps_out = false;
	finding->node = node->key;
}

static bool
has_row(const struct facts *f, struct slice node)
{
	for (size_t i = 0; i < f->row_count; i++)
		if (slice_equal_fold(f->rows[i].node->node, node))
			return (true);
	return (false);
}

/* Any agent that cannot sync may have a service that the catalog lacks. */
static bool
may_withhold(const char *kinds)
{
	return (strstr(kinds, "duty-fails") != NULL ||
		strstr(kinds, "registration-refused") != NULL);
}

/* judge_sync() knows more about the agent that is asked. */
void
judge_troubled(struct judge *j)
{
	const struct facts *f = j->facts;

	for (size_t i = 0; i < f->troubled.count; i++) {
		const struct pair *node = &f->troubled.items[i];

		if (f->sync.unsynced.count > 0 &&
		    slice_equal_fold(node->key, f->agent.node))
			continue;
		if (has_row(f, node->key))
			trouble_add(j, node,
			    "the catalog's data about that node may be "
			    "outdated");
		else if (f->row_count == 0 && f->service.size > 0 &&
			 may_withhold(arena_text(j->arena, node->value)))
			trouble_add(j, node,
			    "that node may have an instance that is missing "
			    "from the catalog");
	}
}
