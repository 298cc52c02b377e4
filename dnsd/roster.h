/*
 * Knows which recursors answer, and chooses the one to ask next. There is one
 * roster for UDP and one for TCP, because a firewall may stop only one of them.
 *
 * An unanswered question proves little, since the servers of its name may be
 * down. And a recursor must not be passed over without need, since the next one
 * may not know the same names. So a recursor that keeps silent gets a probe: a
 * question of our own, to which a living server replies at once. Probes also
 * notice when it is back, so no client waits for that.
 *
 * A recursor that is cut off from the Internet may reply only for its own
 * names. So a probe asks for the root, and also for the recursor's sample: the
 * name that it has answered last. While it is passed over, the names that the
 * others answer become its sample.
 *
 * Each state gives way to the next when its time is over, and each such step
 * sends a probe. Any reply, even an error, leads back to the first state.
 *
 * Pure: callers pass in the time and random numbers.
 *
 * Tests  tests/dnsd/roster_test.c, tests/system/dns/recursors_test.py
 */
#ifndef DNSD_ROSTER_H
#define DNSD_ROSTER_H

#include "common/base/clock.h"
#include "common/config/config_recursors.h"
#include "packet.h"

enum recursor_state {
	RECURSOR_ANSWERING,
	RECURSOR_DOUBTED, /* avoided while sockets are scarce */
	RECURSOR_LATE,	  /* passed over: asked after the others */
	RECURSOR_SILENT,  /* passed over, and reported as a condition */
};

struct roster {
	struct roster_row {
		enum recursor_state state;
		struct instant due; /* INSTANT_NEVER if it owes no reply */
		uint8_t sample[DNS_NAME_BYTES_MAX];
		size_t sample_size; /* 0 if there is none yet */
	} rows[CONFIG_RECURSORS_MAX];
	size_t count;
};

/* A set of recursors has one bit for each index. */
#define ROSTER_BIT(index) ((uint32_t)1 << (index))
#define ROSTER_NONE	  SIZE_MAX

void roster_init(struct roster *, size_t count);

/* Returns the best recursor that is not in `tried`, or ROSTER_NONE. `dice`
 * chooses among equal ones, and 0 chooses the first in the list. */
size_t roster_choose(
    const struct roster *, uint32_t tried, bool is_crowded, uint32_t dice);
/* Returns whether a question should stop waiting for a recursor, because that
 * one is passed over, and one that is not in `tried` is not. */
bool roster_has_better(const struct roster *, size_t index, uint32_t tried);

/* Note that a question was sent. `timeout` is recursor_timeout. */
void roster_asked(
    struct roster *, size_t index, struct duration timeout, struct instant now);
/* Note that a reply has come. */
void roster_heard(struct roster *, size_t index);
/* Note the name of a client's question that a recursor has replied to. */
void roster_sample(struct roster *, size_t index, struct slice name);
/* Take the step that is due, if any. Returns true if a probe is to be sent. */
bool roster_advance(
    struct roster *, size_t index, struct duration timeout, struct instant now);
/* Returns the time of the next step, or INSTANT_NEVER. */
struct instant roster_due(const struct roster *);

#endif
