/*
 * Txn.Apply and Txn.Read.
 *
 * Source  docs/consul/http.md 3; Consul's txn_endpoint.go
 */
#include <assert.h>

#include "catalogd/access/hide.h"
#include "catalogd/acl/rule.h"
#include "catalogd/calls/peering.h"
#include "catalogd/calls/transit.h"
#include "catalogd/catalogd.h"
#include "catalogd/core/catalog/kv.h"
#include "catalogd/core/fsm/txn.h"
#include "catalogd/core/sharing/shared_names.h"
#include "catalogd/handlers.h"
#include "catalogd/read/scan.h"
#include "on_writes.h"
#include "unchanged.h"

/* The least bytes of a result beside its key and value: on the wire, and in a
 * transaction that writes, which also keeps all results decoded. */
#define RESULT_BYTES	     90
#define APPLIED_RESULT_BYTES 140

struct errors {
	struct txn_error *items;
	size_t count;
};

static void
error_add(
    struct call *call, struct errors *errors, size_t op, const struct buf *what)
{
	errors->items[errors->count++] = (struct txn_error){
		.op_index = (int64_t)op,
		.what = arena_copy(&call->arena, buf_slice(what)),
	};
}

static void
lock_refuse(
    struct call *call, struct errors *errors, size_t op, struct slice key)
{
	errors->items[errors->count++] = (struct txn_error){
		.op_index = (int64_t)op,
		.what = arena_printf(&call->arena,
		    "failed to lock key \"%.*s\" due to lock delay",
		    SLICE_ARGS(key)),
	};
}

static void
kv_precheck(struct catalogd *c, struct call *call, const struct txn_kv_op *op,
    size_t i, struct errors *errors)
{
	struct buf why = {};
	enum err err = kvs_check(c, op->verb, &op->dir_ent, &why);

	if (err == ERR_REFUSED)
		lock_refuse(call, errors, i, op->dir_ent.key);
	else if (err != ERR_OK)
		error_add(call, errors, i, &why);
	buf_deinit(&why);
}

static enum err
service_precheck(
    const struct catalogd *c, struct txn_service_op *op, struct buf *why)
{
	enum err err = service_prepare(c, &op->service, why);

	if (err == ERR_OK &&
	    (slice_is(op->verb, "set") || slice_is(op->verb, "cas")))
		err = service_has_name(&op->service, why);
	return (err);
}

/* Put the catalog's node and ID in place of a shared name, unless the operation
 * may create that ID. A deletion also gets the present index, so that it fails
 * if the ID passes to another replica before the entry is applied. */
static void
name_replace(const struct state *s, struct arena *arena, struct txn_op *op)
{
	bool is_service = op->service != NULL;
	struct slice *verb = is_service ? &op->service->verb : &op->check->verb;
	struct slice *id =
	    is_service ? &op->service->service.id : &op->check->check.check_id;
	struct raft_index *indexes = is_service ? &op->service->service.indexes
						: &op->check->check.indexes;
	struct slice *node =
	    is_service ? &op->service->node : &op->check->check.node;
	const struct row *row = shared_names_resolve(
	    s, arena, is_service ? TABLE_SERVICES : TABLE_CHECKS, *node, *id);

	if (row == NULL || slice_is(*verb, "set") ||
	    (slice_is(*verb, "cas") && indexes->modify_index == 0))
		return;
	*node = arena_copy(arena, sharing_node_of(row));
	*id = arena_copy(arena, sharing_id_of(row));
	if (!slice_is(*verb, "delete"))
		return;
	*verb = SLICE("delete-cas");
	*indexes =
	    is_service ? SERVICE_OF(row)->indexes : CHECK_OF(row)->indexes;
}

static bool
has_catalog_verb(const struct txn_op *op, const char *verb)
{
	if (op->node != NULL)
		return (slice_is(op->node->verb, verb));
	if (op->service != NULL)
		return (slice_is(op->service->verb, verb));
	return (op->check != NULL && slice_is(op->check->verb, verb));
}

/* Treat an operation as one on the empty catalog of an unknown peer. A deletion
 * becomes that of a node without a name, which cannot exist, so that the later
 * operations keep their numbers. */
static enum err
peer_precheck(struct txn_op *op, struct arena *arena, struct buf *why)
{
	if (has_catalog_verb(op, "delete")) {
		*op = (struct txn_op){ .node = arena_alloc(
					   arena, sizeof(*op->node)) };
		op->node->verb = SLICE("delete");
		return (ERR_OK);
	}
	if (!has_catalog_verb(op, "get"))
		buf_put_text(why, PEERING_REFUSAL);
	else if (op->node != NULL)
		buf_printf(why, TXN_NO_NODE, SLICE_ARGS(op->node->node.node));
	else if (op->service != NULL)
		buf_printf(why, TXN_NO_SERVICE,
		    SLICE_ARGS(op->service->service.id),
		    SLICE_ARGS(op->service->node));
	else
		buf_printf(why, TXN_NO_CHECK,
		    SLICE_ARGS(op->check->check.check_id),
		    SLICE_ARGS(op->check->check.node));
	return (ERR_REFUSED);
}

/* Consul's preCheck. If there are errors, they are the whole reply, and nothing
 * runs. Also fills in optional names. */
static void
op_precheck(struct catalogd *c, struct call *call, struct txn_op *op, size_t i,
    bool is_of_peer, struct errors *errors)
{
	struct buf why = {};
	enum err err = ERR_OK;

	if (!is_of_peer && (op->service != NULL || op->check != NULL))
		name_replace(c->state, &call->arena, op);
	if (!rule_operation(c, call, op)) {
		judge_deny_part(call, &why);
		err = ERR_REFUSED;
	} else if (op->intention != NULL) {
		/* These are for replication. Consul takes them from any caller,
		 * unchecked. */
		buf_put_text(
		    &why, "intentions in transactions are not supported");
		err = ERR_REFUSED;
	} else if (is_of_peer)
		err = peer_precheck(op, &call->arena, &why);
	else if (op->kv != NULL)
		kv_precheck(c, call, op->kv, i, errors);
	else if (op->node != NULL && !slice_is(op->node->verb, "get"))
		err = node_check(op->node->node.node, op->node->node.id, &why);
	else if (op->service != NULL && !slice_is(op->service->verb, "get"))
		err = service_precheck(c, op->service, &why);
	else if (op->check != NULL && !slice_is(op->check->verb, "get"))
		check_prepare(c, &op->check->check);
	if (err != ERR_OK)
		error_add(call, errors, i, &why);
	buf_deinit(&why);
}

static struct errors
precheck(
    struct catalogd *c, struct call *call, struct txn_op *ops, size_t count)
{
	const bool *is_of_peer = peering_ops_find(call, count);
	struct errors errors = {};

	errors.items =
	    arena_array(&call->arena, count + 1, sizeof(*errors.items));
	for (size_t i = 0; i < count; i++)
		op_precheck(c, call, &ops[i], i, is_of_peer[i], &errors);
	return (errors);
}

static bool
is_lock(const struct txn_op *op)
{
	return (op->kv != NULL && slice_is(op->kv->verb, "lock"));
}

static bool
has_lock(const struct txn_request *q)
{
	for (size_t i = 0; i < q->ops.count; i++)
		if (is_lock(&q->ops.items[i]))
			return (true);
	return (false);
}

/* If a transaction ends a session and locks one of its keys again, the
 * session's lock-delay forbids the lock. Run the transaction to see which
 * lock-delays it starts, revert it, and add an error for each such lock. */
static void
delays_check(struct catalogd *c, struct call *call, const struct txn_request *r,
    struct errors *errors)
{
	const struct txn_ops ops = { r->ops.items, r->ops.count };
	struct instant now = instant_now();
	struct lock_delays started;
	struct txn_response reply;

	if (!has_lock(r) || !lock_delay_may_start(c->state, FSM_TXN, r))
		return;
	lock_delays_init(&started);
	state_begin(c->state, c->state->index);
	txn_run(c->state, ops, &reply);
	if (reply.errors.count == 0)
		lock_delays_note(&started, c->state, now);
	state_undo(c->state);
	for (size_t i = 0; i < ops.count; i++)
		if (is_lock(&ops.items[i]) &&
		    lock_is_delayed(
			&started, ops.items[i].kv->dir_ent.key, now))
			lock_refuse(
			    call, errors, i, ops.items[i].kv->dir_ent.key);
	lock_delays_deinit(&started);
}

/* --- The size of the reply. --- */

static bool
is_get_tree(const struct txn_op *op)
{
	return (op->kv != NULL && slice_is(op->kv->verb, "get-tree"));
}

/* Returns the size of the rows of keys that an operation reads. */
static size_t
op_rows_size(const struct state *state, const struct txn_op *op)
{
	const struct row *row;

	if (is_get_tree(op))
		return (btree_sum(&state->orders[ORDER_KV], op->kv->dir_ent.key)
			.size);
	if (op->kv == NULL || !slice_starts_with(op->kv->verb, SLICE("get")))
		return (0);
	row = kv_find(state, op->kv->dir_ent.key);
	return (row != NULL ? row_size(row) : 0);
}

/* Returns the size of an operation's results. A transaction that writes makes
 * even those that the caller may not see. */
static size_t
op_reply_size(
    const struct state *state, const struct call *call, const struct txn_op *op)
{
	bool is_applied = call->method == METHOD_Txn_Apply;
	struct row *row;
	size_t size = 0;

	if (!is_get_tree(op))
		return (op_rows_size(state, op));
	STATE_EACH(state, ORDER_KV, op->kv->dir_ent.key, row) {
		const struct dir_entry *entry = KV_OF(row);

		if (is_applied ||
		    judge_allows(call, RESOURCE_KEY, entry->key, ACCESS_READ))
			size +=
			    entry->key.size + entry->value.size +
			    (is_applied ? APPLIED_RESULT_BYTES : RESULT_BYTES);
	}
	return (size);
}

/* Returns the error for a reply above `size_max`, or an empty text. A row is
 * larger than its result, so most transactions need no walk. The operations
 * after the one that passes the limit are estimated. */
static struct slice
size_refusal(const struct catalogd *c, struct call *call,
    const struct state *state, struct txn_ops ops, size_t size_max)
{
	uint64_t all = 0, walked = 0, size = 0;
	struct buf why = {};

	for (size_t i = 0; i < ops.count; i++)
		all += op_rows_size(state, &ops.items[i]);
	for (size_t i = 0; all > size_max && size <= size_max && i < ops.count;
	    i++) {
		size += op_reply_size(state, call, &ops.items[i]);
		walked += op_rows_size(state, &ops.items[i]);
	}
	if (size <= size_max)
		return (SLICE(""));
	transit_room_refuse(&c->transit, "about ",
	    (uint64_t)((double)size / (double)walked * (double)all), size_max,
	    &why);
	return (arena_take(&call->arena, &why));
}

/* --- Txn.Apply. --- */

void
on_txn_apply(struct daemon *d, struct call *call, const struct txn_request *q)
{
	struct catalogd *c = catalogd_of(d);
	struct txn_response reply = {};
	struct txn_request r;
	struct errors errors;
	struct slice refusal;

	call_measure(call, METRIC_txn_apply);
	type_copy(&txn_request_type, q, &call->arena, &r);
	errors = precheck(c, call, r.ops.items, r.ops.count);
	if (errors.count == 0) {
		refusal = size_refusal(c, call, c->state,
		    (struct txn_ops){ r.ops.items, r.ops.count },
		    transit_reply_max(c));
		if (refusal.size > 0) {
			call_fail_text(call, refusal);
			return;
		}
		delays_check(c, call, &r, &errors);
	}
	if (errors.count > 0) {
		reply.errors.items = errors.items;
		reply.errors.count = errors.count;
		call_answer(call, &txn_response_type, &reply);
		return;
	}
	propose_change(c, call, FSM_TXN, &txn_request_type, &r);
}

/* --- Txn.Read. --- */

struct txn_reading {
	struct scan scan;
	struct txn_ops ops;
	size_t size_max; /* of the reply */
};

static const void *
reading_read(struct scan *scan, struct state *state, struct arena *arena)
{
	const struct txn_reading *r = (const struct txn_reading *)scan;
	struct txn_read_response *reply;
	struct txn_response found;

	if (scan_is_in_worker(scan))
		scan->refusal = size_refusal(
		    scan->owner, scan->call, state, r->ops, r->size_max);
	if (scan->refusal.size > 0)
		return (NULL);
	state_begin(state, state->index);
	txn_run(state, r->ops, &found);
	assert(state->change_count == 0);
	reply = arena_alloc(arena, sizeof(*reply));
	reply->meta = scan->meta;
	reply->errors.items = found.errors.items;
	reply->errors.count = found.errors.count;
	reply->results.items = found.results.items;
	reply->results.count = found.results.count;
	hide_rows(scan->call, reply);
	return (reply);
}

/* Add an error for each operation that writes. No agent sends one here. */
static void
writes_refuse(struct txn_ops ops, struct errors *errors)
{
	for (size_t i = 0; i < ops.count; i++)
		if (txn_op_writes(&ops.items[i]))
			errors->items[errors->count++] = (struct txn_error){
				.op_index = (int64_t)i,
				.what = SLICE("cannot write in a read-only "
					      "transaction"),
			};
}

void
on_txn_read(
    struct daemon *d, struct call *call, const struct txn_read_request *q)
{
	static const struct scan_steps steps = { reading_read, NULL,
		scan_answer };
	struct catalogd *c = catalogd_of(d);
	struct txn_reading *r = arena_alloc(&call->arena, sizeof(*r));
	struct txn_read_response reply = {};
	struct txn_read_request copy;
	struct errors errors;

	call_measure(call, METRIC_txn_read);
	type_copy(&txn_read_request_type, q, &call->arena, &copy);
	r->scan = (struct scan){ .owner = c, .call = call, .steps = &steps };
	r->ops = (struct txn_ops){ copy.ops.items, copy.ops.count };
	r->size_max = transit_reply_max(c);
	errors = precheck(c, call, copy.ops.items, copy.ops.count);
	if (errors.count == 0)
		writes_refuse(r->ops, &errors);
	if (errors.count == 0) {
		scan_start(&r->scan);
		return;
	}
	role_meta(c, &reply.meta);
	reply.errors.items = errors.items;
	reply.errors.count = errors.count;
	call_answer(call, &txn_read_response_type, &reply);
}
