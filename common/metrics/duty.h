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
	    "DNS and the catalog may show outdated health for this node. Read the agent's log. If the agent token lacks node:write, make one with proconsul acl token create -node-identity=NODE:DATACENTER, and set it as acl.tokens.agent on that machine.") \
	X(SAVE_REGISTRATIONS, "saving services and checks", 4, true, \
	    "Registrations and updates of TTL checks fail meanwhile. Free up space on the disk of the data directory, or make it writable.") \
	X(RUN_CHECKS, "running checks", 10, true, \
	    "The results of checks may be outdated. Read the agent's log, and run: proconsul restart healthd") \
	X(FORWARD, "forwarding calls to a server", 15, false, \
	    "Run proconsul status on that server. Check the network path to its RPC port, and the TLS settings of both agents.") \
	X(RESOLVE, "resolving tokens", 20, false, \
	    "Meanwhile acl.down_policy decides what tokens may do. Check the connection to the servers, and theirs to the primary datacenter.") \
	X(ANSWER_DNS, "answering DNS", 15, false, \
	    "Questions get SERVFAIL. If a token is not found, correct acl.tokens.dns or acl.tokens.default. Otherwise run proconsul why NAME.") \
	X(AUTO_ENCRYPT, "getting a certificate by auto_encrypt", 25, true, \
	    "Check that acl.tokens.agent may write this node, and that the servers have auto_encrypt.allow_tls and a working CA.") \
	X(RENEW_OWN, "renewing the certificate of this enrolled agent", 25, true, \
	    "The present certificate works until it expires; proconsul info shows when. Check the connection to the servers' RPC port, and the clocks. If the machine was removed, stop its agent and enroll it again: see proconsul-enroll(1).") \
	X(RECONCILE, "registering members in the catalog", 25, true, \
	    "The leader's log names the member. Compare proconsul members with proconsul catalog nodes, and deregister the node that is in the way.") \
	X(END_SESSIONS, "ending expired sessions", 25, true, \
	    "Their locks stay held meanwhile. Read the leader's log.") \
	X(KEEP_ACLS, "deleting expired tokens and writing built-in ones", 25, true, \
	    "Expired tokens are refused all the same. Read the leader's log.") \
	X(KEEP_CA, "keeping the Connect CA up to date", 30, true, \
	    "Read the leader's log, and check the CA's configuration: see proconsul-ca(7).") \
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
/* Waiting cannot mend the failure just reported, so it is a fault at once. */
void duty_lose_patience(enum duty);

/* Returns whether the cause of a duty-fails is of a duty that must fail while
 * the agent reaches no leader. */
bool duty_needs_leader(struct slice cause);

/* Raise and clear the conditions. Each daemon calls this with its pulse. */
void duties_review(struct instant now);

#endif
