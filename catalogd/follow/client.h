/*
 * The client's side of views (docs/reference/client-cache.md), as the rest of catalogd
 * uses it. core/follow.h makes the decisions; follower.h lists the files that
 * carry them out. Servers use only the part for forwarded calls.
 *
 * Tests  tests/system/cache/views_test.py, views_faults_test.py,
 *        views_lag_test.py
 */
#ifndef CATALOGD_CLIENT_H
#define CATALOGD_CLIENT_H

#include "common/ipc/ipc.h"
#include "catalogd/follow/core/follow.h"

struct catalogd;

void follower_open(struct catalogd *);
/* Call this at the end of a turn. It tells the core whether a server has
 * answered, and sends the confirmation of this turn. */
void follower_turn(struct catalogd *);
/* Leave the upstream server, because the client has moved to other servers. */
void follower_leave(struct catalogd *);
/* Answer a call from a view, at once or after a wait. Returns false if the call
 * is to be forwarded. */
bool follower_take(struct catalogd *, struct call *, const void *request);
/* Call this when a forwarded call has not reached its server. For a call of
 * dnsd it begins to watch the servers by heartbeats, and fails the call if none
 * is reachable. Returns true if the call was failed. */
bool follower_give_up(struct catalogd *, struct call *);

/* --- For calls that are forwarded. --- */

/* Call this before a forwarded call succeeds. If the method is a write, this
 * invalidates the cached answers that it may have changed, so that later reads
 * show it. */
void forwarded_note_write(struct catalogd *, enum method);
/* Mark a read of httpd or dnsd so that the server sends a version vector with
 * its reply. Returns false, and leaves the call unmarked, if views do not apply
 * to it. */
bool forwarded_mark(struct catalogd *, struct call *, const void *request,
    struct forwarded_read *);
/* Call this if a marked read has no reply at its `waive_at`. Then mark the read
 * anew, and send it again. */
void forwarded_note_late(struct catalogd *, struct forwarded_read *);
/* Take the reply to a marked call or to a Views.Check. The call has ended if
 * the result is FORWARDED_PASS, and is untouched otherwise. */
enum forwarded_verdict forwarded_answer(struct catalogd *, struct call *,
    const void *request, struct forwarded_read *, const struct answer *);

#endif
