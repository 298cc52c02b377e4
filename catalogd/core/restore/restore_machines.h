/*
 * Keeps a restore from changing which machines belong to the cluster, by
 * amending the backup's state before it replaces the present one.
 *
 * The join tokens, the machines and the record of trust are the present ones.
 * So are the ACL tokens that these name, and those that the caller lists. They
 * bring the policies and roles that the backup lacks. The backup loses the
 * tokens that were replaced since, and those of machines that are not kept.
 *
 * A machine of the backup is added if the present cluster cannot have known it
 * (restore_ancestry.h), as after the loss of all servers, and if its name is
 * free.
 *
 * Time   linear in the machines and tokens
 * Tests  tests/system/enroll/enroll_restore_test.py
 */
#ifndef CATALOGD_RESTORE_MACHINES_H
#define CATALOGD_RESTORE_MACHINES_H

#include "catalogd/core/store/state.h"

struct belonging {
	const struct state *present; /* lent */
	struct state *restored;	     /* lent; a whole backup, which changes */
	bool is_primary;	     /* this datacenter */
	/* Further tokens to keep; each may be empty or unknown. */
	struct slice accessor;
	struct slice dns_token, backup_token; /* secrets */
};

/* Returns whether a state has records of enrollment, which a restore keeps. */
bool restore_machines_applies(const struct state *);
/* Amend the backup, and append lines that tell the user what has changed. */
void restore_machines_keep(const struct belonging *, struct buf *lines);
/* Append about `size` bytes of the records that restore_machines_keep() may
 * change, from the one with the number `first` on. Returns the number of the
 * next one, or 0 after the last. */
uint64_t restore_machines_write(
    const struct state *, uint64_t first, size_t size, struct buf *);

#endif
