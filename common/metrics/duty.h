/*
 * The recurring duties of the daemons, and one way to report how they go. A
 * duty that keeps failing or hangs raises the condition duty-fails, whatever
 * the cause. Other conditions add advice for the causes that we know.
 *
 * Each daemon reports only its own duties. These functions cost a few stores,
 * so they may be called for each piece of work.
 *
 * Threads  only that of the event loop
 * Tests    tests/common/duty_test.c, tests/cluster/duties_test.py
 */
#ifndef COMMON_DUTY_H
#define COMMON_DUTY_H

#include "common/base/bytes.h"
#include "common/base/clock.h"

/*
 * words     name the duty before the cause
 * patience  the seconds for which it may fail or hang before that is a fault
 * retries   whether the daemon tries again by itself, so that a failure stands
 *           until a success. Otherwise callers cause the work. Its failures
 * then count only if they go on, and end DUTY_LAPSE after the last
 */
/* clang-format off */
#define DUTIES(X) \
	/* id, words, patience, retries; advice */ \
	X(STORE_LOG, "storing the Raft log and votes", 10, true, \
	    "Check the disk that holds that server's data directory, and the kernel's log. The server recovers by itself once the disk works.") \
	X(STORE_SNAPSHOT, "storing a snapshot", 60, true, \
	    "Check the disk that holds that server's data directory, and the kernel's log.") \
	X(REACH_SERVERS, "reaching the servers", 12, true, \
	    "DNS and the catalog may show outdated health for this node. Check its connection to the servers' RPC port, its certificate, and that its agent token exists.") \
	X(SYNC, "syncing with the catalog", 12, true, \
	    "DNS and the catalog may show outdated health for this node. Read the agent's log, and check that its agent token has node:write.") \
	X(SAVE_REGISTRATIONS, "saving services and checks", 4, true, \
	    "Registrations and updates of TTL checks fail meanwhile. Free up space on the disk of the data directory, or make it writable.") \
	X(RUN_CHECKS, "running checks", 10, true, \
	    "The results of checks may be outdated. Read the agent's log, and run: proconsul restart healthd") \
	X(RENEW_LEAF, "renewing the certificates of services", 20, false, \
	    "The old certificates work until they expire. Check the CA and the leader with proconsul status on a server.")

#define X(id, ...) DUTY_##id,
enum duty { DUTIES(X) DUTY_COUNT };
#undef X
/* clang-format on */

#define DUTY_LAPSE SECONDS(40)

/* Work is outstanding. It hangs unless one of the next two follows in time.
 * Further calls do not restart that time. `what` may be NULL. */
void duty_await(enum duty, const char *what);
/* A piece of work has succeeded, or there is no longer any to do. Call
 * duty_await() again if more is outstanding. */
void duty_succeed(enum duty);
/* A piece of work has failed. The cause must hold no secret (condition.h). */
void duty_fail(enum duty, const char *cause, ...) PRINTF_LIKE(2, 3);

/* Raise and clear the conditions. Each daemon calls this with its pulse. */
void duties_review(struct instant now);

#endif
