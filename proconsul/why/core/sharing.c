/*
 * Remarks on shared services: why an instance stays with one server. See
 * judge.h.
 *
 * Tests  tests/proconsul/why_test.c,
 *        tests/system/sharing/shared_unshared_test.py
 */
#include "judge.h"

static struct slice
key_of(const struct judge *j, struct slice node, struct slice service_id)
{
	return (facts_key(j->arena, node, service_id, SLICE(""), SLICE("")));
}

static void
keys_sort(struct slice_list *keys)
{
	if (keys->count > 0)
		slices_sort(keys->items, keys->count);
}

/* The servers may have listed instances that the name does not ask for. */
void
judge_unshared(struct judge *j)
{
	const struct facts *f = j->facts;
	struct slice_list keys = {}, nodes = {};

	for (size_t i = 0; i < f->row_count; i++) {
		const struct check_service_node *row = &f->rows[i];

		if (row->service == NULL)
			continue;
		names_add(&keys, j->arena,
		    key_of(j, row->node->node, row->service->id));
		names_add(&nodes, j->arena, row->node->node);
	}
	keys_sort(&keys);
	for (size_t i = 0; i < f->sharing.unshared.count; i++) {
		const struct why_unshared *u = &f->sharing.unshared.items[i];
		struct node_service service = { .id = u->service_id };
		struct node node = { .node = u->node };
		const struct check_service_node row = { .node = &node,
			.service = &service };

		if (names_have(&keys, key_of(j, u->node, u->service_id)))
			finding_add_row(j, CAUSE_NOT_SHARED, &row,
			    SAY(j,
				"this instance is registered only with that "
				"server instead of being shared by all "
				"servers, because it has %.*s",
				SLICE_ARGS(u->text)),
			    u->advice)
			    ->keeps_out = false;
	}
	for (size_t i = 0; i < f->sharing.silent.count; i++)
		if (slices_have_fold(&nodes, f->sharing.silent.items[i]))
			finding_add_unknown(
			    j, SAY(j,
				   "Could not ask the server %.*s which "
				   "service instances are registered only with "
				   "it although shared_services is set.",
				   SLICE_ARGS(f->sharing.silent.items[i])));
}
