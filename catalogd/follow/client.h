/*
 * The client's side of views (docs/views.md), as the rest of catalogd uses it.
 * core/follow.h makes the decisions; follower.h lists the files that carry them
 * out. Servers use only the part for forwarded calls.
 *
 * Tests  tests/cluster/views_test.py, views_faults_test.py, views_lag_test.py
 */
#ifndef CATALOGD_CLIENT_H
#define CATALOGD_CLIENT_H

#include "common/ipc/ipc.h"
#include "catalogd/follow/core/follow.h"

struct catalogd;

void follower_open(struct catalogd *);
void follower_turn(struct catalogd *);
/* The client has moved to other servers, which must feed its views now. */
void follower_leave(struct catalogd *);
/* Answer a call from a view, at once or after a wait. Returns false if the call
 * is to be forwarded. */
bool follower_take(struct catalogd *, struct call *, const void *request);
/* A forwarded call has not reached its server. If it is dnsd's, watch the
 * servers, and fail it once none answers. Returns true if it was failed. */
bool follower_give_up(struct catalogd *, struct call *);

/* --- For calls that are forwarded. --- */

/* A call of this method is about to be answered. If it was a write, later reads
 * must show it. */
void forwarded_note_write(struct catalogd *, enum method);
/* Ask for a version vector, if one is of use. Returns whether the call was
 * marked. */
bool forwarded_mark(struct catalogd *, struct call *, const void *request,
    struct forwarded_read *);
/* Take the reply to a marked call or to a Views.Check. The call has ended if
 * the result is FORWARDED_PASS, and is untouched otherwise. */
enum forwarded_verdict forwarded_answer(struct catalogd *, struct call *,
    const void *request, struct forwarded_read *, const struct answer *);

#endif
