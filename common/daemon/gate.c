/* Holds calls at the start; see gate.h. */
#include "common/log/crash_report.h"
#include "gate.h"

struct held_call {
	struct held_call *next;
	struct call *call;   /* ours to answer */
	const void *request; /* lent by the call */
};

bool
gate_hold(struct gate *gate, struct call *call, const void *request)
{
	struct held_call *held;

	if (gate->is_open)
		return (false);
	held = arena_alloc(&call->arena, sizeof(*held));
	*held = (struct held_call){ NULL, call, request };
	*(gate->last != NULL ? &gate->last->next : &gate->first) = held;
	gate->last = held;
	return (true);
}

static void
held_handle(struct daemon *d, const struct held_call *held)
{
	struct call *call = held->call;
	const char *outer = crash_note_method(method_rows[call->method].name);

	d->spec->handlers[call->method](d, call, held->request);
	crash_note_method(outer);
}

void
gate_open(struct gate *gate, struct daemon *d)
{
	struct held_call *held = gate->first, *next;

	*gate = (struct gate){ .is_open = true };
	for (; held != NULL; held = next) {
		struct call *call = held->call;

		next = held->next;
		if (call_is_orphan(call))
			call_fail(call, "the daemon that sent the request has "
					"disconnected");
		else
			held_handle(d, held);
	}
}
