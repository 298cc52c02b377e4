/* Declarations that only sync.c, sync_doubt.c and sync_push.c share. */
#ifndef HEALTHD_SYNC_PARTS_H
#define HEALTHD_SYNC_PARTS_H

#include "sync.h"

/* Log a failed push, and compare with the catalog before the usual time. */
void sync_retry(
    struct sync *, struct local *, struct slice text, struct instant now);
/* Note how a request has ended: `text` is empty after a success. */
void failure_set(struct failure *, struct slice text, struct instant now);
/* Bring the next comparison forward if there is a doubt. */
void sync_follow_doubt(struct sync *, struct local *, struct instant now);

void doubt_init(struct doubt *);
/* Judge a push that has ended, before its rows are marked. */
void doubt_pushed(struct sync *, struct local *, const struct push *,
    bool is_ok, struct slice text, struct instant now);
/* Note that a comparison begins, which settles the doubts so far. */
void doubt_begin(struct doubt *);
/* Judge a comparison that has succeeded, before `has_compared` is set. */
void doubt_compared(struct sync *, struct local *, struct instant now);
/* Returns when a doubt calls for a comparison, or INSTANT_NEVER. */
struct instant doubt_due(struct sync *, struct local *, struct instant now);

#endif
