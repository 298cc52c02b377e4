/* The failed members in the status; see failures.h. */
#include <inttypes.h>
#include <string.h>

#include "catalogd/acl/judge.h"
#include "common/model/status_faults.h"
#include "failures.h"

#define RECENT	     SECONDS(30 * 60)
#define MANY_MIN     2
#define MANY_SHARE   10 /* one node in so many */
#define NOTICED_IN   SECONDS(30)
#define FLAP_APART   SECONDS(120)
#define FLAP_LASTS   SECONDS(60)
#define FLAPPING_MAX 10 /* nodes that are named */

/* `at` is 0 for something that has not happened. */
static bool
is_within(struct instant at, struct duration time, struct instant end)
{
	return (at.ns != 0 && instant_since(end, at).ns <= time.ns);
}

static bool
is_flapping(const struct member *m, struct instant now)
{
	return (!member_is_gone(&m->serf) &&
		is_within(m->failed_at, FLAP_LASTS, now) &&
		is_within(m->failed_before, FLAP_APART, m->failed_at));
}

static void
flapping_add(
    const struct serf_member *m, struct agent_status *s, struct arena *arena)
{
	bool is_v6 = memchr(m->addr.data, ':', m->addr.size) != NULL;

	status_add_fault(s, arena, FAULT_NODE_FLAPS, m->name,
	    arena_printf(arena, "no answer from %s%.*s%s:%" PRIu64,
		is_v6 ? "[" : "", SLICE_ARGS(m->addr), is_v6 ? "]" : "",
		(uint64_t)m->port),
	    SLICE(""));
}

static bool
is_seen(const struct member *m, const struct call *call)
{
	return (call == NULL ||
		judge_allows(call, RESOURCE_NODE, m->serf.name, ACCESS_READ));
}

static size_t
newcomers_count(
    const struct members *all, const struct call *call, struct instant since)
{
	const struct member *m;
	size_t count = 0;

	TAILQ_FOREACH(m, &all->list, entry)
		count += m->serf.status == MEMBER_ALIVE &&
			 instant_before(since, m->joined_at) &&
			 is_seen(m, call);
	return (count);
}

void
failures_judge(const struct members *all, const struct call *call,
    struct instant now, struct agent_status *s, struct arena *arena)
{
	size_t alive = 0, recent = 0, flapping = 0, replaced;
	struct instant first = now, youngest = INSTANT_NONE;
	const struct member *m;

	TAILQ_FOREACH(m, &all->list, entry) {
		if (!is_seen(m, call))
			continue;
		if (is_flapping(m, now) && flapping++ < FLAPPING_MAX)
			flapping_add(&m->serf, s, arena);
		alive += m->serf.status == MEMBER_ALIVE;
		if (m->serf.status != MEMBER_FAILED)
			continue;
		s->failed_nodes++;
		if (is_within(m->failed_at, RECENT, now)) {
			recent++;
			first = instant_min(first, m->failed_at);
			if (instant_before(youngest, m->joined_at))
				youngest = m->joined_at;
		}
	}
	if (recent < MANY_MIN)
		return;
	/* A replacement is younger than the failed nodes. It may have joined
	 * before gossip noticed the first failure. */
	first.ns -= NOTICED_IN.ns;
	replaced = newcomers_count(
	    all, call, instant_before(first, youngest) ? youngest : first);
	if (recent >= replaced + MANY_MIN &&
	    (recent - replaced) * MANY_SHARE >= alive + recent)
		status_add_fault(s, arena, FAULT_NODES_FAILED, SLICE(""),
		    arena_printf(arena, "%zu of %zu", recent, alive + recent),
		    SLICE(""));
}
