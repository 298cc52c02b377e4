/*
 * Finds the events that are new to a watch; see watch.h. Consul remembers only
 * the last event. That is not enough here, because gossipd may lose its list
 * and hear some of the events again while the watch goes on.
 */
#include <string.h>

#include "common/model/serf_types.h"
#include "common/model/user_event.h"
#include "watch.h"

#define SEEN_BYTES_MAX (512 * sizeof(uint64_t)) /* twice gossipd's list */

static bool
has_seen(const struct watch_events *w, uint64_t index)
{
	struct reader from = reader(buf_slice(&w->seen));

	for (size_t i = 0; i < w->seen.size / sizeof(index); i++)
		if (read_be64(&from) == index)
			return (true);
	return (false);
}

void
watch_events_sift(struct watch_events *w, struct user_events *reply)
{
	size_t count = 0;

	for (size_t i = 0; i < reply->events.count; i++) {
		const struct user_event_entry *e = &reply->events.items[i];
		uint64_t index = user_event_index(e->id);

		if (has_seen(w, index))
			continue;
		buf_put_be64(&w->seen, index);
		if (e->announced >= w->since.ns)
			reply->events.items[count++] = *e;
	}
	reply->events.count = count;
	w->since.ns = 0;
	if (w->seen.size > SEEN_BYTES_MAX) {
		memmove(w->seen.data,
		    w->seen.data + w->seen.size - SEEN_BYTES_MAX,
		    SEEN_BYTES_MAX);
		w->seen.size = SEEN_BYTES_MAX;
	}
}
