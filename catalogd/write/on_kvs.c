/* KVS.Apply, and the checks before a key is written. */
#include "catalogd/catalogd.h"
#include "catalogd/handlers.h"
#include "common/log/log.h"
#include "on_writes.h"

/* A call that waits for the end of sessions; in its arena. */
struct lock_wait {
	TAILQ_ENTRY(lock_wait) entry;
	struct catalogd *owner;
	struct call *call;
	const void *request; /* lives as long as the call */
	call_fn *handler;
};

static void
on_cancel(struct call *call)
{
	struct lock_wait *w = call->keeper;

	TAILQ_REMOVE(&w->owner->lock_waits, w, entry);
}

bool
lock_waits(struct catalogd *c, struct call *call, const void *request,
    call_fn *handler)
{
	struct lock_wait *w;

	if (c->proposals.delay_count == 0)
		return (false);
	w = arena_alloc(&call->arena, sizeof(*w));
	*w = (struct lock_wait){
		.owner = c, .call = call, .request = request, .handler = handler
	};
	call->on_cancel = on_cancel;
	call->keeper = w;
	TAILQ_INSERT_TAIL(&c->lock_waits, w, entry);
	return (true);
}

/* Another leader may have ended sessions meanwhile, so a server that lost
 * leadership must not decide the calls that waited. */
void
lock_waits_turn(struct catalogd *c)
{
	struct lock_wait *w;

	while (c->proposals.delay_count == 0 &&
	       (w = TAILQ_FIRST(&c->lock_waits)) != NULL) {
		TAILQ_REMOVE(&c->lock_waits, w, entry);
		w->call->on_cancel = NULL;
		w->call->keeper = NULL;
		if (role_can_write(c))
			w->handler(c->daemon, w->call, w->request);
		else
			forward_again(w->call, SLICE("No cluster leader"));
	}
}

/* Consul's kvsPreApply. The leader checks the lock-delay before the entry is
 * written, because only its clock may decide. */
enum err
kvs_check(struct catalogd *c, struct slice op, const struct dir_entry *entry,
    struct buf *why)
{
	if (entry->key.size == 0 && !slice_is(op, "delete-tree")) {
		buf_put_text(why, "Must provide key");
		return (ERR_INVALID);
	}
	if (slice_is(op, "lock") &&
	    lock_is_delayed(&c->lock_delays, entry->key, instant_now())) {
		log_warn("agent.server.kvs",
		    "Rejecting lock of key due to lock-delay", "");
		return (ERR_REFUSED);
	}
	return (ERR_OK);
}

void
on_kvs_apply(struct daemon *d, struct call *call, const void *request)
{
	struct catalogd *c = catalogd_of(d);
	const struct kvs_request *q = request;
	const struct boolean refused = { .value = false };
	struct buf why = { 0 };
	enum err err;

	if (slice_is(q->op, "lock") &&
	    lock_waits(c, call, request, on_kvs_apply))
		return;
	call_measure(call, METRIC_kvs_apply);
	err = kvs_check(c, q->op, &q->dir_ent, &why);
	if (err == ERR_OK)
		propose_change(c, call, FSM_KVS, &kvs_request_type, q);
	else if (err == ERR_REFUSED)
		call_answer(call, &boolean_type, &refused);
	else
		call_fail_text(call, buf_slice(&why));
	buf_deinit(&why);
}
