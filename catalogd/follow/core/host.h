/*
 * The effects of the core (follow.h). This is a seam: catalogd/follow/ carries
 * them out in catalogd, and tests/sim/views_client.c in the simulation.
 *
 * Order  none of these functions gives the core an event before it returns
 * Calls  a function that begins a call returns its id, which is not 0. The host
 *	  zeroes the stored id before it reports the end of that call
 */
#ifndef CATALOGD_HOST_H
#define CATALOGD_HOST_H

#include "follow.h"

/* --- The agent's list of servers. --- */

struct server_list {
	size_t count;
	bool first_has_views;
	bool first_is_upstream;
};

struct server_list host_servers(const struct follow *);
/* Make the first server the upstream one. */
void host_upstream_choose(struct follow *);
/* Move the upstream server to the end of the list. */
void host_upstream_demote(struct follow *, struct slice why);
/* Note for a while that it does not know views. */
void host_upstream_exclude(struct follow *);
/* Show the state to httpd and dnsd, and set the time of UPSTREAM_TIMER. */
void host_upstream_publish(struct follow *, struct instant timer);
/* Returns a pause between half of this one and all of it. */
struct duration host_jitter(struct follow *, struct duration);

/* --- Calls to the upstream server. --- */

uint64_t host_call_heartbeat(
    struct follow *, struct duration wait, struct duration deadline);
uint64_t host_call_view(
    struct follow *, struct cached_view *, const struct view_options *);
/* Make a small read with the view's token, for the rights in its version
 * vector. */
uint64_t host_call_rights(
    struct follow *, struct cached_view *, uint64_t min_index);
uint64_t host_call_confirmation(struct follow *, struct confirmation *);
void host_call_cancel(struct follow *, uint64_t id); /* 0 is none */

/* --- Views. --- */

/* Bring the reply to the version of the version vector, and end the answers
 * that were cached from it if it changes. Returns false if the content is
 * malformed. */
bool host_view_apply(struct follow *, struct cached_view *,
    const struct version_vector *, struct slice content);
/* Discard its replies, and end the answers that were cached from them. */
void host_view_clear(struct follow *, struct cached_view *);
/* End the answers that were cached from it. */
void host_view_invalidate(struct follow *, struct cached_view *);
void host_view_timer(struct follow *, struct cached_view *, struct instant);
void host_view_free(struct follow *, struct cached_view *);

/* --- The ends of a read, which has left its view. --- */

struct view_answer {
	bool is_forwarded_reply; /* send the forwarded reply beside the view */
	bool may_be_cached;
	struct duration least_age; /* of a view that has rested */
};

void host_read_answer(
    struct follow *, struct waiting_read *, struct view_answer);
void host_read_forward(struct follow *, struct waiting_read *);
void host_read_fail(struct follow *, struct waiting_read *, struct slice why);

/* --- Cached answers. --- */

/* End those that depend on a bucket. All depend on that of ACLs. */
void host_bucket_raise(struct follow *, uint32_t bucket);
/* The indexes that callers have from before this entry mean nothing now. */
void host_history_replaced(struct follow *, uint64_t entry);

#endif
