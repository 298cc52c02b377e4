/*
 * Finds checks that were written into the catalog, and that nobody runs; see
 * judge.h. httpd/ui/runners.js has the same rules.
 *
 * Tests  tests/proconsul/why_test.c,
 *        tests/system/catalog/instance_copies_test.py
 */
#include "common/model/shared_types.h"
#include "judge.h"

bool
row_has_runner(const struct check_service_node *row)
{
	for (size_t i = 0; i < row->checks.count; i++) {
		struct slice id = row->checks.items[i].check_id;

		if (slice_is(id, "serfHealth") ||
		    (slice_equal(id, SHARED_NODE_CHECK) &&
			shared_node_is_any(row->node->node)))
			return (true);
	}
	return (false);
}

/* Other checks only show what a session or a monitoring program has set. */
static bool
asks_to_be_run(const struct health_check *c)
{
	const struct health_check_definition *d = &c->definition;

	return (d->http.size > 0 || d->tcp.size > 0 || d->udp.size > 0 ||
		d->grpc.size > 0 || d->h2ping.size > 0 ||
		d->os_service.size > 0 || d->script_args.count > 0 ||
		d->ttl.ns > 0);
}

/* consul-esm takes the nodes with this metadata, and writes an output with its
 * first result. */
static bool
is_run_by_esm(const struct node *node, const struct health_check *c)
{
	for (size_t i = 0; i < node->meta.count; i++)
		if (slice_is(node->meta.items[i].key, "external-node") &&
		    slice_is(node->meta.items[i].value, "true"))
			return (c->output.size > 0);
	return (false);
}

static void
not_run_add(struct judge *j, const struct check_service_node *row,
    const struct health_check *c)
{
	struct finding *finding = finding_add_row(j, CAUSE_CHECK_NOT_RUN, row,
	    SAY(j,
		"no agent runs %s \"%.*s\", so the check stays %.*s until it "
		"is registered again",
		c->service_id.size > 0 ? "check" : "the node's check",
		SLICE_ARGS(c->check_id), SLICE_ARGS(c->status)),
	    SLICE("To have the servers run the check, set shared_services = "
		  "true on all servers, and register the instance through "
		  "/v1/agent/service/register instead of directly in the "
		  "catalog. Alternatively, run consul-esm."));

	finding->keeps_out = false;
	finding->check_id = c->check_id;
}

void
judge_not_run(struct judge *j)
{
	for (size_t i = 0; i < j->facts->row_count; i++) {
		const struct check_service_node *row = &j->facts->rows[i];

		if (row_has_runner(row))
			continue;
		for (size_t k = 0; k < row->checks.count; k++) {
			const struct health_check *c = &row->checks.items[k];

			if (asks_to_be_run(c) && !is_run_by_esm(row->node, c))
				not_run_add(j, row, c);
		}
	}
}
