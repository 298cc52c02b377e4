/*
 * Txn.Apply and Txn.Read.
 *
 * Source  docs/consul/http.md 3; Consul's txn_endpoint.go
 */
#include <assert.h>

#include "catalogd/acl/hide.h"
#include "catalogd/acl/rule.h"
#include "catalogd/catalogd.h"
#include "catalogd/core/txn.h"
#include "catalogd/handlers.h"
#include "on_writes.h"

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
	struct buf why = { 0 };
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

/* Consul's preCheck. If there are errors, they are the whole reply, and nothing
 * runs. Also fills in optional names. */
static void
op_precheck(struct catalogd *c, struct call *call, struct txn_op *op, size_t i,
    struct errors *errors)
{
	struct buf why = { 0 };
	enum err err = ERR_OK;

	if (!rule_operation(c, call, op)) {
		judge_deny_part(call, &why);
		err = ERR_REFUSED;
	} else if (op->intention != NULL) {
		/* These are for replication. Consul takes them from any caller,
		 * unchecked. */
		buf_put_text(
		    &why, "intentions in transactions are not supported");
		err = ERR_REFUSED;
	} else if (op->kv != NULL)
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
	struct errors errors = { 0 };

	errors.items =
	    arena_array(&call->arena, count + 1, sizeof(*errors.items));
	for (size_t i = 0; i < count; i++)
		op_precheck(c, call, &ops[i], i, &errors);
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

void
on_txn_apply(struct daemon *d, struct call *call, const void *request)
{
	struct catalogd *c = catalogd_of(d);
	const struct txn_request *q = request;
	struct txn_response reply = { 0 };
	struct txn_request r;
	struct errors errors;

	call_measure(call, METRIC_txn_apply);
	type_copy(&txn_request_type, q, &call->arena, &r);
	errors = precheck(c, call, r.ops.items, r.ops.count);
	if (errors.count == 0)
		delays_check(c, call, &r, &errors);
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
};

static const void *
reading_read(struct scan *scan, struct state *state, struct arena *arena)
{
	const struct txn_reading *r = (const struct txn_reading *)scan;
	struct txn_read_response *reply;
	struct txn_response found;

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
on_txn_read(struct daemon *d, struct call *call, const void *request)
{
	static const struct scan_steps steps = { reading_read, NULL,
		scan_answer };
	struct catalogd *c = catalogd_of(d);
	const struct txn_read_request *q = request;
	struct txn_reading *r = arena_alloc(&call->arena, sizeof(*r));
	struct txn_read_response reply = { 0 };
	struct txn_read_request copy;
	struct errors errors;

	call_measure(call, METRIC_txn_read);
	type_copy(&txn_read_request_type, q, &call->arena, &copy);
	r->scan = (struct scan){ .owner = c, .call = call, .steps = &steps };
	r->ops = (struct txn_ops){ copy.ops.items, copy.ops.count };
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
