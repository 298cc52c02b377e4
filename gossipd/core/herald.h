/*
 * Decides when an agent changes its tag of faults (common/model/trouble_tag.h).
 * Each change goes to all members, so a fault at all of them must not make all
 * of them speak.
 *
 * An agent waits for a random time, and gives up once TROUBLE_CARRIERS_MAX
 * members have the tag. About that many agents draw no wait, and twice
 * as many with each further round, which gossip needs to reach all. So the
 * wait is 0 in a small pool, and up to 20 s among 10,000 members.
 *
 * The tag of a fault that keeps coming back stays for ever longer.
 *
 * Tests  tests/gossipd/herald_test.c
 */
#ifndef GOSSIPD_HERALD_H
#define GOSSIPD_HERALD_H

#include "common/base/bytes.h"
#include "common/base/clock.h"
#include "common/model/trouble_tag.h"

enum herald_phase {
	HERALD_CONTENT, /* the tag is as it should be */
	HERALD_CROWDED, /* too many members have the tag */
	HERALD_WAITING, /* the tag changes when the time is due */
};

/* Zeros and a seed in `random` are a herald without a tag. */
struct herald {
	char tag[TROUBLE_TAG_BYTES_MAX + 1]; /* "": none */
	enum herald_phase phase;
	struct instant due;
	struct instant changed_at;
	unsigned changes; /* since the tag was last steady for long */
	uint64_t random;
};

struct herald_facts {
	struct instant now;
	struct slice wanted; /* the value that would be true now */
	size_t members;
	size_t carriers; /* live members with the tag, if herald_counts() */
};

/* Returns whether the next step needs `carriers`, which is costly to count. */
bool herald_counts(const struct herald *, const struct herald_facts *);
/* Call this every second or two. Returns true if the tag has changed. */
bool herald_step(struct herald *, const struct herald_facts *);

#endif
