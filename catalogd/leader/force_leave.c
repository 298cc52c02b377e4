/*
 * An operator's force-leave. A server that autopilot has dropped has left the
 * gossip pool already, so gossip would tell nobody. All servers are therefore
 * asked to forget it (dropped.h), before gossipd gets the request.
 *
 * Tests  tests/cluster/dropped_test.py
 */
#include "catalogd/catalogd.h"
#include "catalogd/forward/peer.h"
#include "catalogd/handlers.h"
#include "dropped.h"

#define ASK_DEADLINE SECONDS(2)

/* In the arena of its call, which stays until it is answered. */
struct forcing {
	struct catalogd *owner; /* lent */
	struct call *call;
	const struct serf_force_leave_request *request;
	size_t left; /* answers that are missing */
	bool was_dropped;
};

/* gossipd forgets a member after a day, and would then refuse the name. */
static void
finish_if_told(struct forcing *f)
{
	const struct member *m;

	if (f->left > 0)
		return;
	m = members_find(&f->owner->leader.members, f->request->node);
	if (f->was_dropped && (m == NULL || m->serf.status == MEMBER_NONE))
		call_answer(f->call, &empty_type, &(struct empty){});
	else
		on_routed(f->owner->daemon, f->call, f->request);
}

/* A server that was not reached learns it from the leader. */
static void
on_told(void *arg, const struct answer *answer)
{
	struct forcing *f = arg;
	struct boolean was_dropped;

	if (answer->err == ERR_OK &&
	    type_decode_all(&boolean_type, answer->body, &f->call->arena,
		&was_dropped) == ERR_OK)
		f->was_dropped |= was_dropped.value;
	f->left--;
	finish_if_told(f);
}

void
on_force_leave(struct daemon *d, struct call *call, const void *request)
{
	const struct serf_force_leave_request *q = request;
	struct catalogd *c = catalogd_of(d);
	const struct member *m = members_find(&c->leader.members, q->node);
	struct forcing *f;

	if (q->is_wan ||
	    (m != NULL && !member_is_server(&m->serf, d->config->datacenter))) {
		on_routed(d, call, request);
		return;
	}
	f = arena_alloc(&call->arena, sizeof(*f));
	*f = (struct forcing){ .owner = c, .call = call, .request = q };
	f->was_dropped = dropped_forget(c, q->node);
	SERVERS_EACH(&c->leader.members, m) {
		if (!dropped_is_keeper(c, &m->serf) ||
		    slice_equal_fold(m->serf.name, q->node))
			continue;
		f->left++;
		peer_ask(c, member_address(&m->serf, &call->arena),
		    METHOD_Status_ForgetServer, q, ASK_DEADLINE, on_told, f);
	}
	finish_if_told(f);
}

void
on_forget_server(struct daemon *d, struct call *call, const void *request)
{
	const struct serf_force_leave_request *q = request;

	call_answer(call, &boolean_type,
	    &(struct boolean){ dropped_forget(catalogd_of(d), q->node) });
}
