/*
 * At a server, one ID may name an entry of the agent's own table and a shared
 * instance. This decides whether the agent's entry, which is a service or a
 * check, is the caller's. It does not look at tokens.
 *
 * Source  docs/use/shared-services.md, "Callers"
 * Tests   tests/healthd/id_owner_test.c
 */
#ifndef HEALTHD_ID_OWNER_H
#define HEALTHD_ID_OWNER_H

#include "local.h"

/* The comments say what a request with only the ID reaches, in order. */
enum id_owner_kind {
	/* There is no entry: a shared instance. */
	ID_OWNER_NONE,
	/* The entry is the caller's: only that. */
	ID_OWNER_CALLER,
	/* It may be the caller's: its own shared instance, or the entry. */
	ID_OWNER_UNCLEAR,
	/* It is another machine's: a shared instance, or the entry. */
	ID_OWNER_FOREIGN,
	/* The caller cannot mean the entry: only a shared instance. */
	ID_OWNER_BARRED,
};

struct id_owner {
	enum id_owner_kind kind;
	/* The name of the entry's service, or empty for a check of the node. It
	 * is lent until the tables change. */
	struct slice name;
};

struct id_owner id_owner_of(const struct local *, const struct agent_sender *,
    bool is_check, struct slice id);

#endif
