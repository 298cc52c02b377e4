/* Bounds the large replies that wait for other agents; see parcel.h. */
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "common/ipc/ipc_large.h"
#include "net.h"

void
parcel_open(struct net *net, struct parcel **holder, struct recipient *to,
    struct mux_stream *stream)
{
	struct parcel *p = xcalloc(1, sizeof(*p));

	*p = (struct parcel){ .holder = holder, .to = to, .stream = stream };
	to->count++;
	TAILQ_INSERT_TAIL(&net->parcels, p, entry);
	*holder = p;
}

void
parcel_free(struct net *net, struct parcel *p)
{
	if (p == NULL)
		return;
	TAILQ_REMOVE(&net->parcels, p, entry);
	p->to->count--;
	p->to->sending_count -= p->is_sending;
	*p->holder = NULL;
	free(p);
}

bool
parcel_admit(struct net *net, struct parcel *p, size_t size)
{
	const struct transit_room *room = &net->transit;
	size_t size_max = size <= room->medium ? room->medium : SIZE_MAX;
	size_t all = 0, recent = 0, own = 0;
	struct instant now = instant_now();
	const struct parcel *other;

	if (p->is_sending) /* the stream's last reply */
		return (false);
	TAILQ_FOREACH(other, &net->parcels, entry) {
		if (other->size > size_max)
			continue;
		all += other->size;
		if (other->to == p->to)
			own += other->size;
		if (instant_since(now, other->admitted_at).ns <
		    MILLISECONDS(IPC_SLOW_MS).ns)
			recent += other->size;
	}
	p->lacks_reserve = all >= room->reserve && all > own;
	if (own >= room->share || recent >= room->share || all >= room->reserve)
		return (false);
	p->size = size;
	p->admitted_at = now;
	return (true);
}

void
parcel_send(struct parcel *p)
{
	if (p == NULL || p->is_sending)
		return;
	p->is_sending = true;
	p->lacks_reserve = false;
	if (p->to->sending_count++ == 0)
		p->to->moved_at = instant_now();
}

struct parcel *
parcel_find(struct net *net, const struct recipient *to)
{
	struct parcel *p;

	TAILQ_FOREACH(p, &net->parcels, entry)
		if (p->to == to)
			break;
	return (p);
}

/* Note the progress of a parcel. Returns whether it has been sent. */
static bool
progress_note(struct parcel *p, struct instant now)
{
	size_t in_stream = p->stream != NULL ? mux_unsent(p->stream) : 0;
	size_t in_link = link_waiting(p->to->link);

	if (in_stream + in_link < p->unsent) {
		p->to->moved_at = now;
		p->to->was_shed = false;
	}
	p->unsent = in_stream + in_link;
	return (in_stream == 0 && in_link < LINK_OUT_LOW);
}

static bool
is_stalled(const struct recipient *to, bool is_crowded, struct instant now)
{
	int64_t ns = instant_since(now, to->moved_at).ns;

	if (is_crowded)
		return (ns > SECONDS(PARCEL_CROWDED_S).ns);
	return (
	    to->count > to->sending_count && ns > SECONDS(PARCEL_STALLED_S).ns);
}

struct recipient *
parcels_turn(struct net *net)
{
	struct parcel *p = TAILQ_FIRST(&net->parcels), *next;
	bool is_crowded = false;
	struct instant now;

	if (p == NULL)
		return (NULL);
	now = instant_now();
	for (; p != NULL; p = next) {
		next = TAILQ_NEXT(p, entry);
		is_crowded |= p->lacks_reserve;
		if (p->is_sending && progress_note(p, now))
			parcel_free(net, p);
	}
	TAILQ_FOREACH(p, &net->parcels, entry)
		/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): was unlinked */
		if (p->is_sending && is_stalled(p->to, is_crowded, now))
			return (p->to);
	return (NULL);
}
