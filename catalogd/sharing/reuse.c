/*
 * Warns of two machines that use one ID and cannot be told apart, as behind NAT,
 * so that one replaces the other's instance.
 *
 * Only the log names them, since a condition can be read without a token.
 *
 * Tests  tests/system/sharing/shared_replicas_test.py
 */
#include "catalogd/catalogd.h"
#include "catalogd/core/sharing/replicas.h"
#include "common/log/log.h"
#include "common/metrics/condition.h"
#include "sharing.h"

#define WARNING_S 600.0

static void
on_over(struct ev_loop *loop, ev_timer *w, int)
{
	ev_timer_stop(loop, w);
	condition_clear(FAULT_SHARED_ID_REUSED);
}

/* A machine may give its own instance another address. */
static bool
is_harmful(const struct state *s, struct arena *arena,
    const struct shared_entry *e, const struct placement *p)
{
	struct slice owner;

	if (p->updated == NULL || e->is_own_address ||
	    replicas_same_address(SERVICE_OF(p->updated)->address, p->address))
		return (false);
	owner = sharing_record_of(s, arena, p->updated)->owner;
	return ((owner.size == 0 || !slice_equal(owner, e->caller.address)) &&
		!sharing_is_critical(s, arena, p->updated));
}

void
sharing_reuse_note(struct catalogd *c, const struct shared_entry *e,
    const struct placement *p, struct arena *arena)
{
	if (!is_harmful(c->state, arena, e, p))
		return;
	log_warn("agent.server",
	    "a healthy shared instance was replaced by an instance with the "
	    "same ID and a different address; two machines may be using one "
	    "service ID",
	    "service=%.*s old=%.*s new=%.*s", SLICE_ARGS(p->id),
	    SLICE_ARGS(SERVICE_OF(p->updated)->address),
	    SLICE_ARGS(p->address));
	condition_raise(FAULT_SHARED_ID_REUSED,
	    "a healthy instance was replaced by another with the same ID; the "
	    "server's log names both");
	ev_timer_again(c->daemon->loop, &c->shared->reuse);
}

void
sharing_reuse_init(struct catalogd *c)
{
	ev_timer_init(&c->shared->reuse, on_over, 0, WARNING_S);
}
