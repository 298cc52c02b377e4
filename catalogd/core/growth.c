/* What an entry adds to the state; see growth.h. */
#include <assert.h>

#include "check.h"
#include "growth.h"
#include "service.h"

#define RESERVE_BYTES_MIN ((size_t)1 << 20)
#define ROW_GUESS_BYTES	  256 /* a row's struct and keys, which no entry has */
#define GUESS_FACTOR	  8   /* by which rows may be larger than their entry */
#define TAGS_BYTES_MAX	  1024
/* A check may always have this much of status and of output. */
#define STATUS_BYTES 16
#define OUTPUT_BYTES 256
#define OUTPUT_CUT   " ... (cut: limits.state_max_bytes is exceeded)"

size_t
growth_ceiling(size_t quota)
{
	size_t reserve = quota / 4;

	return (quota +
		(reserve > RESERVE_BYTES_MIN ? reserve : RESERVE_BYTES_MIN));
}

/* --- Entries that need no trial. --- */

/* Returns true for entries that only delete, or replace a few settings. A trial
 * would double the time of a large deletion. */
static bool
adds_nothing(uint8_t type, const void *request)
{
	const struct session_request *session = request;
	const struct kvs_request *kvs = request;

	if (type == FSM_KVS)
		return (slice_starts_with(kvs->op, SLICE("delete")));
	if (type == FSM_SESSION)
		return (slice_is(session->op, "destroy"));
	return (type == FSM_DEREGISTER || type == FSM_AUTOPILOT ||
		type == FSM_ACL_BOOTSTRAP || type == FSM_BACKUP);
}

static bool
tags_are_large(const struct slice_list *tags)
{
	size_t size = tags->count * sizeof(*tags->items);

	for (size_t i = 0; i < tags->count && size <= TAGS_BYTES_MAX; i++)
		size += tags->items[i].size;
	return (size > TAGS_BYTES_MAX);
}

static bool
takes_large_tags(const struct state *s, const struct health_check *check)
{
	struct arena arena = { 0 };
	const struct row *service = NULL;

	if (check->service_id.size > 0)
		service =
		    service_find(s, &arena, check->node, check->service_id);
	arena_deinit(&arena);
	return (service != NULL && tags_are_large(&SERVICE_OF(service)->tags));
}

/* Returns true if an entry may add far more than its size, because each check
 * gets a copy of its service's tags. */
static bool
may_multiply(const struct state *s, uint8_t type, const void *request)
{
	const struct register_request *r = request;
	const struct txn_request *txn = request;

	if (type == FSM_REGISTER && r->service != NULL &&
	    tags_are_large(&r->service->tags))
		return (true);
	for (size_t i = 0; type == FSM_REGISTER && i < r->checks.count; i++)
		if ((r->service == NULL ||
			!slice_equal(
			    r->checks.items[i].service_id, r->service->id)) &&
		    takes_large_tags(s, &r->checks.items[i]))
			return (true);
	for (size_t i = 0; type == FSM_TXN && i < txn->ops.count; i++) {
		const struct txn_op *op = &txn->ops.items[i];

		if ((op->service != NULL &&
			tags_are_large(&op->service->service.tags)) ||
		    (op->check != NULL &&
			takes_large_tags(s, &op->check->check)))
			return (true);
	}
	return (false);
}

/* --- The trial. --- */

enum worth {
	WORTH_PLAIN,
	WORTH_URGENT, /* may use the reserve */
	WORTH_FREE,   /* is bounded by other rows, so it does not count */
};

struct growth {
	int64_t plain, urgent; /* bytes; negative if more is removed */
	size_t gross;	       /* what is added, without what is removed */
	bool has_failed; /* it was refused, or its condition did not hold */
};

/* Returns the size of what a check's result does not change. */
static size_t
check_fixed_size(const struct check_row *c)
{
	size_t size = c->name.size + c->notes.size + c->type.size +
		      c->definition.size + c->service_id.size +
		      c->service_name.size;

	for (size_t i = 0; i < c->service_tags.count; i++)
		size += sizeof(struct slice) + c->service_tags.items[i].size;
	return (size);
}

static enum worth
check_worth(const struct row *old, const struct check_row *new)
{
	if (old != NULL && new->status.size <= STATUS_BYTES &&
	    check_fixed_size(new) <= check_fixed_size(CHECK_OF(old)))
		return (new->output.size <= OUTPUT_BYTES ||
				new->output.size <= CHECK_OF(old)->output.size
			    ? WORTH_FREE
			    : WORTH_URGENT);
	if (slice_is(new->id, "_node_maintenance") ||
	    slice_starts_with(new->id, SLICE("_service_maintenance:")) ||
	    slice_starts_with(new->id, SLICE(WITHDRAWAL_CHECK)))
		return (WORTH_URGENT);
	return (WORTH_PLAIN);
}

static enum worth
worth_of(const struct row *old, const struct row *new)
{
	if (new == NULL)
		return (WORTH_PLAIN);
	switch (new->table) {
	case TABLE_CHECKS:
		return (check_worth(old, CHECK_OF(new)));
	case TABLE_WITHDRAWALS:
		return (WORTH_URGENT);
	case TABLE_SAFEGUARDS: /* a limit may have to stop who fills the state
				*/
		return (safeguard_is_floor(SAFEGUARD_OF(new)) ? WORTH_URGENT
							      : WORTH_FREE);
	case TABLE_KV:
		return (old != NULL && KV_OF(old)->session.size > 0 &&
				KV_OF(new)->session.size == 0
			    ? WORTH_URGENT
			    : WORTH_PLAIN);
	case TABLE_COORDINATES:
		return (COORDINATE_OF(new)->segment.size == 0 ? WORTH_FREE
							      : WORTH_PLAIN);
	case TABLE_INDEXES:
		return (
		    slice_starts_with(INDEX_OF(new)->name, SLICE("service."))
			? WORTH_PLAIN
			: WORTH_FREE);
	default:
		return (WORTH_PLAIN);
	}
}

static bool
has_failed(struct state *s, uint8_t type, const void *request,
    const struct fsm_result *result)
{
	const struct kvs_request *kvs = request;
	struct slice reply = buf_slice(&result->reply);
	struct txn_response txn;
	struct boolean is_done;

	if (result->is_refused)
		return (true);
	if (type == FSM_TXN && s->change_count == 0)
		return (type_decode_all(&txn_response_type, reply, &s->arena,
			    &txn) != ERR_OK ||
			txn.errors.count > 0);
	if ((type == FSM_KVS && !slice_is(kvs->op, "set")) ||
	    type == FSM_CONFIG_ENTRY)
		return (type_decode_all(&boolean_type, reply, &s->arena,
			    &is_done) == ERR_OK &&
			!is_done.value);
	return (false);
}

/* The journal does not list the keys of a large deletion, so the plain part is
 * what remains of the difference of the sizes. */
static struct growth
growth_try(const struct state *now, uint8_t type, struct slice entry,
    const void *request)
{
	struct fsm_result result = { 0 };
	struct growth g = { 0 };
	struct state s;

	state_init_copy(&s, now);
	g.has_failed =
	    fsm_apply(&s, now->index + 1, entry, &result) != ERR_OK ||
	    has_failed(&s, type, request, &result);
	g.plain = (int64_t)state_size(&s) - (int64_t)state_size(now);
	for (size_t i = 0; i < s.change_count; i++) {
		const struct row *old = s.changes[i].old;
		const struct row *new = s.changes[i].new;
		enum worth worth = worth_of(old, new);
		int64_t more =
		    (int64_t)state_size_of(new) - (int64_t)state_size_of(old);

		if (worth != WORTH_PLAIN)
			g.plain -= more;
		if (worth == WORTH_URGENT)
			g.urgent += more;
		/* A tombstone is smaller than the key that it follows. */
		if (worth != WORTH_FREE && more > 0 &&
		    new->table != TABLE_TOMBSTONES)
			g.gross += (size_t)more;
	}
	fsm_result_deinit(&result);
	state_deinit(&s);
	return (g);
}

/*
 * The trial does not see the writes in flight. They may have removed what this
 * entry removes, or make its condition hold. So all that it might add must fit
 * the reserve, even if it adds nothing on balance.
 */
bool
growth_admits(const struct state *s, const struct headroom *a,
    struct slice entry, const void *request, size_t *charge)
{
	size_t size, guess = entry.size + ROW_GUESS_BYTES;
	struct growth g;
	uint8_t type;

	assert(entry.size > 0);
	assert(a->quota > 0);
	type = entry.data[0] & (uint8_t)~FSM_IGNORE_UNKNOWN;
	*charge = 0;
	if (adds_nothing(type, request))
		return (true);
	*charge = guess;
	size = state_size(s);
	if (size + GUESS_FACTOR * (a->pending + guess) <= a->quota &&
	    !may_multiply(s, type, request))
		return (true);
	g = growth_try(s, type, entry, request);
	*charge = g.has_failed && a->has_others ? guess : g.gross;
	if (g.plain + (g.urgent < 0 ? g.urgent : 0) > 0 &&
	    size + a->pending >= a->quota)
		return (false);
	return (*charge == 0 ||
		size + a->pending + *charge <= growth_ceiling(a->quota));
}

/* --- The output of checks. --- */

static struct slice
output_cut(struct slice output, struct arena *arena)
{
	size_t size = OUTPUT_BYTES - SLICE(OUTPUT_CUT).size;

	assert(output.size > OUTPUT_BYTES);
	while (size > 0 && (output.data[size] & 0xc0) == 0x80)
		size--; /* within a character of UTF-8 */
	return (arena_printf(
	    arena, "%.*s" OUTPUT_CUT, SLICE_ARGS(slice_head(output, size))));
}

void
growth_cut_outputs(const struct state *s, const struct headroom *a,
    struct register_request *r, struct arena *arena)
{
	size_t most = a->pending;

	for (size_t i = 0; i < r->checks.count; i++)
		most += r->checks.items[i].output.size + ROW_GUESS_BYTES;
	if (state_size(s) + most <= growth_ceiling(a->quota))
		return;
	for (size_t i = 0; i < r->checks.count; i++) {
		struct health_check *check = &r->checks.items[i];
		const struct row *old =
		    check_find(s, arena, check->node, check->check_id);

		if (old != NULL && check->output.size > OUTPUT_BYTES &&
		    check->output.size > CHECK_OF(old)->output.size)
			check->output = output_cut(check->output, arena);
	}
}
