/*
 * The rights that reading and writing each kind of configuration entry needs.
 * There is no default: a kind without a row is closed to everybody.
 *
 * Source  docs/consul/acl.md 5, man/proconsul-entries.5
 * Tests   tests/compat/acl_rights.py, tests/system/mesh/private_keys_test.py
 */
#ifndef COMMON_ENTRY_RIGHTS_H
#define COMMON_ENTRY_RIGHTS_H

#include "rules.h"

/* The rule that decides an access to an entry. */
enum entry_guard {
	GUARD_CLOSED,	 /* none, and nobody has access */
	GUARD_OPEN,	 /* none, and everybody has access */
	GUARD_SERVICE,	 /* that of the service with the entry's name */
	GUARD_INTENTION, /* that of this service's intentions */
	GUARD_MESH,
};

struct entry_rights {
	enum entry_guard read, write;
};

/* Returns the rights of the kind with this name, which may be unknown. */
struct entry_rights entry_rights_of(struct slice kind);
/* Returns the resource of a guard that is neither closed nor open. */
enum resource entry_guard_resource(enum entry_guard);
/* Returns the name that such a guard asks about for the entry of this name. It
 * is empty for the mesh. */
struct slice entry_guard_name(enum entry_guard, struct slice name);

#endif
