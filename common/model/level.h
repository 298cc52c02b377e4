/*
 * Levels number what an agent can store and answer. A release that adds
 * something which earlier servers cannot keep, or would apply in another way,
 * has the next level. The level is independent of the version.
 *
 * Every agent announces its level in a gossip tag, which Consul and our
 * releases up to 18.0.0 ignore. Those releases take the major number of a
 * version for its level. So they judge all later ones rightly, as they know
 * nothing that needs more than level 17.
 *
 * catalogd/cluster/laggards.c lists the calls and fields that need each level.
 *
 * Tests  tests/common/level_test.c
 */
#ifndef COMMON_LEVEL_H
#define COMMON_LEVEL_H

#include "common/base/bytes.h"

#define LEVEL_TAG "level"

/* A row has the name, the number, and the first release with that level, which
 * a refusal names. The rows ascend, and the last is the level of this build. */
/* clang-format off */
#define LEVELS(X) \
	X(ANY,          0, "proconsul 1.8.7 or later")    /* also Consul */ \
	X(NEWER,        9, "proconsul 1.8.7+11 or later") /* what Consul has added since 1.8.7 */ \
	X(WITHDRAWALS, 10, "proconsul 1.8.7+11 or later") \
	X(ENVOY,       11, "proconsul 1.8.7+11 or later") /* fields with WIRE_ENVOY */ \
	X(COMPARE,     13, "proconsul 18.0.0 or later")   /* Status.Compare */ \
	X(MESH,        15, "proconsul 18.0.0 or later")   /* fields with WIRE_MESH */ \
	X(SESSION,     16, "proconsul 18.0.0 or later")   /* fields with WIRE_SESSION */ \
	X(SAFEGUARDS,  17, "proconsul 18.0.0 or later") \
	X(UNTAGGED,    18, "proconsul 18.0.0 or later")   /* the last without the tag */ \
	X(ENROLL,      19, "proconsul 19.0.0 or later") \
	X(SHARED,      20, "proconsul 19.1.0 or later") \
	X(REPLICAS,    21, "proconsul 19.2.0 or later")   /* shared instances with one ID */ \
	X(BOUND,       22, "proconsul 19.3.0 or later")   /* withdrawals that stay with an address */ \
	X(NAMES,       23, "proconsul 19.4.0 or later")   /* names of tokens */

enum level {
#define X(name, number, words) LEVEL_##name = number,
	LEVELS(X)
#undef X
	LEVEL_END,
	LEVEL_OWN = LEVEL_END - 1
};
/* clang-format on */

/* What that release has added to enrollment. */
#define LEVEL_TRUST LEVEL_SHARED
/* MergeCentralConfig, and the calls about proxies without an agent. */
#define LEVEL_DATAPLANE LEVEL_REPLICAS
/* Fields with WIRE_TRANSPARENT, and virtual addresses. */
#define LEVEL_TRANSPARENT LEVEL_REPLICAS
/* The calls that ask who reads a name. */
#define LEVEL_READERS LEVEL_BOUND
/* Auth methods of the type oidc. */
#define LEVEL_OIDC LEVEL_NAMES

/* Returns the level of an agent from the value of its tag and its release, such
 * as "18.0.0" or "1.8.7+11". Both may be empty. A level above ours counts as
 * LEVEL_OWN. The result may be a number that has no row. */
enum level level_of_agent(struct slice tag, struct slice release);
/* Returns the words of a level, which must have a row. */
const char *level_words(enum level);

#endif
