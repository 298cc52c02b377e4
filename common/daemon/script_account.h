/*
 * Looks up the user that the key script_user names. As for the daemons' users,
 * only /etc/passwd and /etc/group are read, so a user of a directory service is
 * written as UID:GID.
 *
 * Tests  tests/system/catalog/script_rights_test.py
 */
#ifndef COMMON_DAEMON_SCRIPT_ACCOUNT_H
#define COMMON_DAEMON_SCRIPT_ACCOUNT_H

#include <sys/types.h>

#include "common/base/arena.h"
#include "common/base/wiring.h"

struct script_account {
	const char *name, *home; /* in the arena, like the groups */
	uid_t uid;
	gid_t gid;
	gid_t *groups; /* the supplementary ones, ascending and without `gid` */
	size_t group_count;
};

/* Returns whether a value of the key leaves scripts with the user of wiring.h.
 */
bool script_account_is_default(struct slice user);
/* Returns NULL for the default, and for a user that does not exist. */
const struct script_account *script_account_find(
    struct slice user, struct arena *);
/* Returns the user of wiring.h, which has these IDs, with its groups. */
struct script_account script_account_default(uid_t, gid_t, struct arena *);
bool script_account_is_root(struct slice user);
/* Returns whether a process runs as this account, which may be NULL. The prober
 * inherits it from the runner, unless it is root. */
bool script_account_applies(
    const struct script_account *, const struct daemon_row *);

#endif
