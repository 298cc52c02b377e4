/*
 * The place of a shared instance, and the tests that both placement.c and
 * old_entries.c apply to it.
 *
 * Tests  tests/catalogd/machine_nodes_test.c, tests/catalogd/old_entries_test.c
 */
#ifndef CATALOGD_CORE_PLACE_H
#define CATALOGD_CORE_PLACE_H

#include "common/base/ip.h"
#include "shared_rows.h"

/* Rows and texts are lent by the state and the entry. Each row may be NULL. */
struct placement {
	struct slice node, id; /* in the catalog */
	struct slice given_id; /* as in its record */
	struct slice owner;    /* the same */
	struct slice name, address;
	struct row *updated;   /* is updated or replaced */
	struct row *former;    /* is the instance at the place that it leaves */
	bool is_old;	       /* the entry has no Node; see old_entries.h */
	struct row *displaced; /* gives up the plain ID in an old entry */
};

/* Returns whether the requests for the copy in an entry "adopt" can be told from
 * those for other instances. If 19.1.0 has stored the copy, its caller is
 * unknown, and its requests are expected from its own address. */
static inline bool
place_is_distinct(const struct shared_entry *e)
{
	return (e->is_own_address || (e->caller.address.size == 0 &&
					 ip_is_valid(e->service->address)));
}

/* Returns whether the heartbeats for a check of this instance could not be told
 * from those for the check of a record. */
static inline bool
place_shares_heartbeats(const struct placement *p, const struct shared_check *c,
    const struct shared_record *held)
{
	return (held->type != nullptr && held->type->ttl.ns > 0 &&
		c->type != nullptr && c->type->ttl.ns > 0 &&
		slice_equal(held->owner, p->owner));
}

#endif
