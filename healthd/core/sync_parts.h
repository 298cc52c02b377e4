/* Declarations that only sync.c and sync_push.c share. */
#ifndef HEALTHD_SYNC_PARTS_H
#define HEALTHD_SYNC_PARTS_H

#include "sync.h"

/* Log a failed push, and compare with the catalog before the usual time. */
void sync_retry(
    struct sync *, struct local *, struct slice text, struct instant now);
/* Note how a request has ended: `text` is empty after a success. */
void failure_set(struct failure *, struct slice text, struct instant now);

#endif
