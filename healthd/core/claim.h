/*
 * At a server, one ID may name an entry of the agent's own table and a shared
 * instance. This decides how far a caller can claim the agent's entry, which is
 * a service or a check. It does not look at tokens.
 *
 * Source  docs/shared-services.md, "Callers"
 * Tests   tests/healthd/claim_test.c
 */
#ifndef HEALTHD_CLAIM_H
#define HEALTHD_CLAIM_H

#include "local.h"
#include "recent.h"

/* The comments say what a request with only the ID reaches, in order. */
enum claim_kind {
	/* There is no entry: any shared instance. */
	CLAIM_NONE,
	/* A local caller lately had one: only its own shared instance. */
	CLAIM_LAPSED,
	/* The entry is the caller's: only that. */
	CLAIM_OWN,
	/* It may be the caller's: its own shared instance, or the entry. */
	CLAIM_UNCLEAR,
	/* It is another machine's: any shared instance, or the entry. */
	CLAIM_FOREIGN,
	/* The caller cannot mean the entry: only a shared instance. */
	CLAIM_BARRED,
};

struct claim {
	enum claim_kind kind;
	/* The name of the entry's service, or empty for a check of the node. It
	 * is lent until the tables change. */
	struct slice name;
};

struct claim claim_of(const struct local *, const struct recent *,
    const struct agent_sender *, bool is_check, struct slice id,
    struct instant now);

/* Note an entry that the effect shows to be removed, so that a late request of
 * its program does not reach the instance of another machine. */
void claim_note_removal(const struct local *, struct recent *,
    const struct effect *, struct instant now);
/* Note that an ID has reached a shared instance for a caller that could have
 * changed the agent's entry, or has given it a new shared instance. The ID goes
 * on meaning a shared instance to that caller. */
void claim_note_shared(const struct local *, struct recent *,
    const struct agent_sender *, bool is_check, struct slice id,
    struct instant now);

#endif
