/* Lists of calls that wait; see parked.h. */
#include "parked.h"

static void
on_cancel(struct call *call)
{
	parked_remove(call->user_data);
}

void
parked_add(struct parked_calls *list, struct call *call, const void *request,
    call_fn *handler)
{
	struct parked *p = arena_alloc(&call->arena, sizeof(*p));

	*p = (struct parked){ .list = list,
		.call = call,
		.request = request,
		.handler = handler };
	TAILQ_INSERT_TAIL(list, p, entry);
	call->user_data = p;
	call->on_cancel = on_cancel;
}

void
parked_remove(struct parked *p)
{
	TAILQ_REMOVE(p->list, p, entry);
	p->call->on_cancel = NULL;
}
