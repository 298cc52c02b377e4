/*
 * Tells when each check of a service last ran or got a heartbeat, and with what
 * result. `proconsul deploy` needs that to tell the results of a new version
 * from those of the old one.
 *
 * Tests  tests/system/catalog/deploy_test.py
 */
#include "common/model/deploy_types.h"
#include "healthd.h"

static struct check_result
result_of(const struct local_check *c, const struct local_service *s,
    bool is_shared, struct instant now)
{
	const struct last_result *last = &c->last_result;
	struct check_result result = { .output = buf_slice(&last->output) };

	if (is_shared) {
		result.address = s->service.address;
		result.create_index = c->check.indexes.create_index;
	} else {
		result.check_id = c->row.id;
	}
	if (!last->exists)
		return (result);
	result.status = slice_of_text(check_status_text(last->status));
	/* Rounding up never makes a result look newer than it is. */
	result.age_ms =
	    (uint64_t)(instant_since(now, last->at).ns / MILLISECONDS(1).ns) +
	    1;
	return (result);
}

void
on_check_results(
    struct daemon *d, struct call *call, const struct check_results_request *q)
{
	const struct healthd *h = d->state;
	const struct local *l =
	    q->is_shared ? &h->shared.checks.local : &h->local;
	struct check_result *results =
	    arena_array(&call->arena, l->checks.count + 1, sizeof(*results));
	struct instant now = instant_now();
	size_t count = 0;

	for (size_t i = 0; i < l->checks.count; i++) {
		const struct local_check *c = (const void *)l->checks.rows[i];
		const struct local_service *s =
		    local_service_find(l, c->check.service_id);

		if (s != nullptr && !c->mark.is_deleted &&
		    slice_equal(s->service.service, q->service) &&
		    (c->kind == CHECK_TTL || check_is_probe(c->kind)))
			results[count++] = result_of(c, s, q->is_shared, now);
	}
	call_answer(call, &check_results_type,
	    (&(struct check_results){ { results, count } }));
}
