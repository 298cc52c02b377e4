/*
 * Tells who makes a call of the API at a server, in the leader's terms, and
 * which service or check the call is about.
 *
 * Source  docs/use/shared-services.md, "Callers"
 * Tests   tests/system/sharing/shared_callers_test.py
 */
#ifndef HEALTHD_SHARED_CALLER_H
#define HEALTHD_SHARED_CALLER_H

#include "healthd/grant.h"
#include "healthd/healthd.h"
#include "locate.h"

/* The parts that all such requests have. The ID is that of the service or check
 * that is registered or changed, or that of the service that gets a check. */
struct subject {
	bool is_check;
	struct slice id;
	struct slice token;
	const struct agent_sender *sender; /* lent by the request */
	struct grant grant;
};

struct subject subject_of(
    const struct healthd *, struct call *, const void *request);
/* Returns the caller as the leader knows it. */
struct shared_caller caller_of(
    const struct healthd *, const struct agent_sender *, struct arena *);
/* Returns ID@ADDRESS, which reaches the shared copy of one of the agent's
 * services whoever has registered that copy. */
struct slice copy_name_of(
    struct arena *, struct slice id, struct slice address);
/* Returns whether a leader's error says that it cannot share services. */
bool sharing_is_unsupported(struct slice error);
/* Locate the address of an instance for its caller, as locate() does. The
 * prober is asked only for a local caller or a name, so `done` may run at once.
 */
void instance_locate(struct healthd *, const struct agent_sender *,
    struct slice address, locate_fn *done, void *arg);
/* Returns whether the caller has registered itself. */
bool location_is_callers(const struct location *);

#endif
