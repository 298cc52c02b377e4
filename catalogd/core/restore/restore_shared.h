/*
 * Keeps a restore from changing the shared instances that are running, by
 * amending the backup's state before it replaces the present one. No agent has
 * a copy of them from which it could repair the catalog afterwards.
 *
 * The mode of sharing is always the present one. A new cluster, which has no
 * running instances and has not saved the backup itself, takes the backup's as
 * they are. In any other cluster:
 *
 *  - The running instances keep their rows, records and traffic marks. The
 *    backup loses its own versions of them, also those on the nodes of servers.
 *  - An instance that only the backup has is left out if a running one uses one
 *    of its IDs. On a machine's node, only those of that node count. Otherwise
 *    its checks turn critical. If it has none, it gets maintenance mode, unless
 *    its service has no instance at present.
 *  - Sessions go with the keys that they lock, so they are the backup's. One
 *    that depends on a shared check stays only if the present state has it too.
 *
 * Unless sharing is on, the servers' own instances of the services that the
 * backup shares count as running, because sharing has returned them there.
 *
 * Time    O(n log n) in the shared instances of both states
 * Source  docs/use/shared-services.md, "Backups"
 * Tests   tests/catalogd/restore_shared_test.c
 *         tests/system/sharing/shared_restore_test.py
 */
#ifndef CATALOGD_RESTORE_SHARED_H
#define CATALOGD_RESTORE_SHARED_H

#include "catalogd/core/store/state.h"

/* The most instances that the report names for each reason. */
#define RUNNING_LISTED_MAX 100

struct running {
	const struct state *present; /* lent */
	struct state *restored;	     /* lent; a whole backup, which changes */
	/* All servers have shared_services. This counts only while sharing is
	 * off, as in a new cluster whose leader has not turned it on yet. */
	bool is_configured;
	/* The backup has the changelog_identity() of the present state. */
	bool is_own;
};

/* Returns whether restore_shared_keep() may change the backup. */
bool restore_shared_applies(const struct running *);
/* Amend the backup, and append lines that tell the user what has changed. What
 * changes gets an index above those of both states, so watches notice it. */
void restore_shared_keep(const struct running *, struct buf *lines);

#endif
