/*
 * The user of a daemon whose data is on a volume that does not let root change
 * owners, such as NFS with root_squash or a folder shared with a virtual
 * machine. Its own user could not reach the data there, so the daemon becomes
 * the data's owner. It keeps its own group, and all its other limits.
 *
 * The launcher finds this out, and tells the daemons by their environment.
 *
 * Tests  tests/e2e/volumes.bats
 */
#ifndef COMMON_VOLUME_USER_H
#define COMMON_VOLUME_USER_H

#include <stdbool.h>
#include <sys/types.h>

#include "common/base/wiring.h"

/* Holds for this process and for the daemons that it starts. */
void volume_user_set(enum daemon_id, uid_t);
/* Drop what this process has inherited: only the volume may choose a user. */
void volume_users_forget(void);
/* Returns false if the daemon has its own user. A daemon must ask once before
 * it clears its environment. */
bool volume_user_get(enum daemon_id, uid_t *);

#endif
