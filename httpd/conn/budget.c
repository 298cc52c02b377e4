/* The memory of open requests; see budget.h. */
#include <assert.h>
#include <sys/param.h>

#include "budget.h"
#include "common/base/limits.h"

#define USUAL_BODY_BYTES    (512 * 1024)
#define BYTES_PER_BODY_BYTE 16

static size_t
excess(size_t size, size_t over)
{
	return (size > over ? size - over : 0);
}

void
budget_set(struct budget *b, size_t configured, size_t body_max)
{
	b->total_max = configured +
		       BYTES_PER_BODY_BYTE * excess(body_max, USUAL_BODY_BYTES);
	b->client_max = b->total_max / 4 * 3;
	b->decoded_max = b->total_max / 2;
	b->request_max = b->total_max / 8;
}

void
account_charge(struct account *a, size_t *part, size_t size)
{
	size_t before = excess(a->held, HTTP_ALLOWANCE_BYTES), after;

	assert(a->held >= *part);
	a->held = a->held - *part + size;
	*part = size;
	after = excess(a->held, HTTP_ALLOWANCE_BYTES);
	assert(*a->client_held >= before);
	*a->client_held = *a->client_held - before + after;
	a->budget->held = a->budget->held - before + after;
}

static size_t
client_room(const struct account *a)
{
	return (excess(a->budget->client_max, *a->client_held));
}

static size_t
total_room(const struct account *a)
{
	return (excess(a->budget->total_max, a->budget->held));
}

size_t
account_room(const struct account *a)
{
	return (excess(HTTP_ALLOWANCE_BYTES, a->held) +
		MIN(client_room(a), total_room(a)));
}

bool
account_is_above(const struct account *a, unsigned percent)
{
	const struct budget *b = a->budget;

	return (a->held > HTTP_ALLOWANCE_BYTES &&
		(*a->client_held > b->client_max / 100 * percent ||
		    b->held > b->total_max / 100 * percent));
}

void
account_put_refusal(const struct account *a, struct buf *out)
{
	bool is_own = client_room(a) <= total_room(a);

	limit_warning_note(&a->budget->refusing, a->budget->loop, BUDGET_KEY);
	buf_printf(out,
	    "The requests in progress from %s may use at most %zu bytes of "
	    "memory, and this request would exceed that: see " BUDGET_KEY,
	    is_own ? "this address" : "all clients",
	    is_own ? a->budget->client_max : a->budget->total_max);
}
