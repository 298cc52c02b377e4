/*
 * Federation states. The leader of a real secondary datacenter writes its own
 * to the primary, and copies the list of all.
 *
 * Source  docs/consul/datacenters.md 12, 15
 */
#include "catalogd.h"
#include "catalogd/core/federation.h"
#include "catalogd/core/index.h"
#include "handlers.h"
#include "view.h"

void
on_federation_apply(struct daemon *d, struct call *call, const void *request)
{
	struct federation_state_request r =
	    *(const struct federation_state_request *)request;

	if (r.op.size == 0)
		r.op = SLICE("upsert");
	if (r.state == NULL || r.state->datacenter.size == 0)
		call_fail(call,
		    "invalid request: missing federation state datacenter");
	else
		propose_call(catalogd_of(d), call, FSM_FEDERATION,
		    &federation_state_request_type, &r);
}

void
view_federation_states(struct view *v, const void *request)
{
	struct indexed_federation_states *reply = v->reply;
	size_t room = 0;
	struct row *row;

	(void)request;
	STATE_EACH(v->state, ORDER_KEPT, SLICE(""), row) {
		const struct federation_state *state =
		    federation_of(row, v->arena);

		if (state == NULL)
			continue;
		reply->states.items = view_grow(v, reply->states.items,
		    reply->states.count, &room, sizeof(*state));
		reply->states.items[reply->states.count++] = *state;
	}
	v->index = index_of(v->state, INDEX_FEDERATION);
	view_watches(v, WATCH_FEDERATION, SLICE(""));
}
