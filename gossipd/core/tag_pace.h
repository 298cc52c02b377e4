/*
 * Decides when an agent changes the tag that reports its faults
 * (common/model/trouble_tag.h). Each change is gossiped to all members, so a
 * fault that strikes all of them must not make all of them set the tag.
 *
 * Before it sets the tag, an agent waits for a random number of rounds, each as
 * long as gossip needs to reach all members. It leaves the tag unset if
 * TROUBLE_CARRIERS_MAX members have it by then. About that many agents do not
 * wait at all, and the number whose wait has ended doubles with each round. So
 * the wait is 0 in a small pool, and up to 20 s among 10,000 members.
 *
 * Each time that a fault comes back, its tag is kept longer after the fault
 * ends.
 *
 * Tests  tests/gossipd/tag_pace_test.c
 */
#ifndef GOSSIPD_TAG_PACE_H
#define GOSSIPD_TAG_PACE_H

#include "common/base/bytes.h"
#include "common/base/clock.h"
#include "common/model/trouble_tag.h"

enum tag_pace_phase {
	TAG_PACE_CONTENT, /* the tag is as it should be */
	TAG_PACE_CROWDED, /* too many members have the tag */
	TAG_PACE_WAITING, /* the tag changes when the time is due */
};

/* The state of one agent. It starts as zeros, with a seed in `random`. */
struct tag_pace {
	char tag[TROUBLE_TAG_BYTES_MAX + 1]; /* "": none */
	enum tag_pace_phase phase;
	struct instant due;
	struct instant changed_at;
	unsigned changes; /* since the tag was last steady for long */
	uint64_t random;
};

struct tag_pace_facts {
	struct instant now;
	struct slice wanted; /* the tag for the current faults */
	size_t members;
	size_t carriers; /* live members with the tag, if tag_pace_counts() */
};

/* Returns whether the next step needs `carriers`, which is costly to count. */
bool tag_pace_counts(const struct tag_pace *, const struct tag_pace_facts *);
/* Call this every second or two. Returns true if the tag has changed. */
bool tag_pace_step(struct tag_pace *, const struct tag_pace_facts *);

#endif
