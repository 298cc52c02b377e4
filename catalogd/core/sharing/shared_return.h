/*
 * Returns shared instances to single servers when sharing ends.
 *
 * A server's node needs unique IDs. So an earlier replica of a machine's node
 * arrives there as ID@ADDRESS, and so do its checks. A check also does if
 * another instance of that server has its ID. The server keeps the owner, so the
 * instance gets its node and its IDs back if sharing begins again.
 *
 * Tests  tests/catalogd/machine_nodes_test.c, tests/catalogd/sharing_test.c
 */
#ifndef CATALOGD_CORE_SHARED_RETURN_H
#define CATALOGD_CORE_SHARED_RETURN_H

#include "shared_rows.h"

/* Read an instance under the IDs that it gets at a server. */
struct shared_instance shared_return_read(const struct state *, struct arena *,
    const struct row *instance, struct slice server);
/* Apply an entry "release", whose Service is the one that was read. Returns
 * ERR_NOT_FOUND if the instance must stay. */
enum err shared_return_apply(struct state *, const struct shared_entry *);

#endif
