/*
 * The recurring duties of the daemons, and one way to report how they go. The
 * first duties of the table stand where answers leave the agent, so they notice
 * whatever makes callers fail. Other conditions add advice for the causes that
 * we know.
 *
 * A duty is judged in two ways. It is broken if it has hung, or has failed
 * without any success, for longer than its patience. It is unreliable if too
 * large a share of the last minute's work has failed (outcomes.h).
 *
 * Each daemon reports only its own duties. These functions cost a few stores,
 * so they may be called for each piece of work.
 *
 * Threads  only that of the event loop
 * Tests    tests/common/duty_test.c, tests/cluster/outcomes_test.py
 */
#ifndef COMMON_DUTY_H
#define COMMON_DUTY_H

#include "common/base/bytes.h"
#include "common/base/clock.h"

/* Decides between the fault duty-fails and the warning duty-falters. */
enum duty_weight {
	DUTY_IS_SERVED, /* callers get each failure, so both ways are faults */
	DUTY_IS_NEEDED, /* a fault if it is broken, a warning if unreliable */
	DUTY_IS_MINOR,	/* a warning in both cases */
};

/*
 * id        in lower case, it is the label of the metric
 * words     name the duty before the cause
 * patience  the seconds for which it may fail or hang before that is reported
 * retries   whether the daemon tries again by itself, so that a failure stands
 *           until a success. Otherwise callers cause the work. Its failures
 *           then count only if they go on, and end DUTY_LAPSE after the last
 */
/* clang-format off */
#define DUTIES(X) \
	/* id, words, patience, retries, weight; advice */ \
	X(HTTP_READ, "answering HTTP reads", 15, false, SERVED, \
	    "Run proconsul status on a server. Check the network path to the RPC port of the servers, also of other datacenters if requests go there, and the TLS settings of the agents.") \
	X(HTTP_WRITE, "answering HTTP writes", 15, false, SERVED, \
	    "Run proconsul status on a server. Check the network path to the RPC port of the servers, also with large packets, and the TLS settings of the agents.") \
	X(DNS_QUERY, "answering DNS", 15, false, SERVED, \
	    "If the cause names a token, correct acl.tokens.dns or acl.tokens.default, or give that token node:read and service:read. Otherwise run proconsul why NAME.") \
	X(RPC, "answering other agents", 15, false, SERVED, \
	    "Check the network path from that server to the RPC port of the leader, and of the servers of other datacenters.") \
	X(ACCEPT, "accepting connections", 15, false, SERVED, \
	    "If the daemon has too many open files, raise its limit (LimitNOFILE with systemd, or ulimit -n) and restart it, or find the program that holds so many connections.") \
	X(BE_REACHED, "being reached by other agents", 15, true, SERVED, \
	    "While this node counts as failed, DNS leaves its services out and its sessions end. Let the other agents reach that address and port over both TCP and UDP. Behind NAT, set advertise_addr to the outer address.") \
	X(STORE_LOG, "storing the Raft log and votes", 10, true, NEEDED, \
	    "Check the disk that holds that server's data directory, and the kernel's log. The server recovers by itself once the disk works.") \
	X(STORE_SNAPSHOT, "storing a snapshot", 60, true, NEEDED, \
	    "Check the disk that holds that server's data directory, and the kernel's log.") \
	X(REACH_SERVERS, "reaching the servers", 12, true, NEEDED, \
	    "DNS and the catalog may show outdated health for this node. Check its connection to the servers' RPC port, its certificate, and that its agent token exists.") \
	X(SYNC, "syncing with the catalog", 12, true, NEEDED, \
	    "DNS and the catalog may show outdated health for this node. Read the agent's log. If the agent token lacks node:write, make one with proconsul acl token create -node-identity=NODE:DATACENTER, and set it as acl.tokens.agent on that machine.") \
	X(SAVE_REGISTRATIONS, "saving services and checks", 4, true, NEEDED, \
	    "Registrations and updates of TTL checks fail meanwhile. Free up space on the disk of the data directory, or make it writable.") \
	X(RUN_CHECKS, "running checks", 10, true, NEEDED, \
	    "The results of checks may be outdated. If the cause is a limit on open files, raise it. Read the agent's log, and run: proconsul restart healthd") \
	X(RESOLVE, "resolving tokens", 20, false, NEEDED, \
	    "Meanwhile acl.down_policy decides what tokens may do. Check the connection to the servers, and theirs to the primary datacenter.") \
	X(AUTO_ENCRYPT, "getting a certificate by auto_encrypt", 25, true, NEEDED, \
	    "Check that acl.tokens.agent may write this node, and that the servers have auto_encrypt.allow_tls and a working CA.") \
	X(RENEW_OWN, "renewing the certificate of this enrolled agent", 25, true, NEEDED, \
	    "The present certificate works until it expires; proconsul info shows when. Check the connection to the servers' RPC port, and the clocks. If the machine was removed, stop its agent and enroll it again: see proconsul-enroll(1).") \
	X(RECONCILE, "registering members in the catalog", 25, true, NEEDED, \
	    "The leader's log names the member. Compare proconsul members with proconsul catalog nodes, and deregister the node that is in the way.") \
	X(END_SESSIONS, "ending expired sessions", 25, true, NEEDED, \
	    "Their locks stay held meanwhile. Read the leader's log.") \
	X(KEEP_ACLS, "deleting expired tokens and writing built-in ones", 25, true, NEEDED, \
	    "Expired tokens are refused all the same. Read the leader's log.") \
	X(KEEP_CA, "keeping the Connect CA up to date", 30, true, NEEDED, \
	    "Read the leader's log, and check the CA's configuration: see proconsul-ca(7).") \
	X(RENEW_LEAF, "renewing the certificates of services", 20, false, NEEDED, \
	    "The old certificates work until they expire. Check the CA and the leader with proconsul status on a server.") \
	X(GOSSIP_UDP, "gossiping over UDP", 15, false, MINOR, \
	    "Meanwhile events get lost, and failed nodes are noticed late. Let all agents reach each other's port serf_lan over UDP as well as TCP.") \
	X(RUN_WATCHES, "running watches", 10, true, MINOR, \
	    "The agent's log names the watch. Check its handler, and that its token may read what it watches. A handler that has missed a change is called again at the next one, or after: proconsul reload")

#define X(id, ...) DUTY_##id,
enum duty { DUTIES(X) DUTY_COUNT };
#undef X
/* clang-format on */

#define DUTY_LAPSE SECONDS(40)
/* An answer that should come at once is late after this time. A caller that
 * gives up after DUTY_ABANDONED has got a failure. */
#define DUTY_LATE      SECONDS(2)
#define DUTY_ABANDONED SECONDS(5)

/* Work is outstanding. It hangs unless one of the next two follows in time.
 * Further calls do not restart that time. `what` is lent for good, or NULL. */
void duty_await(enum duty, const char *what);
/* A piece of work has succeeded, or there is no longer any to do. Call
 * duty_await() again if more is outstanding. */
void duty_succeed(enum duty);
/* A piece of work has failed. The cause must hold no secret (condition.h). */
void duty_fail(enum duty, const char *cause, ...) PRINTF_LIKE(2, 3);
/* A piece of work was done, but badly, for example late. That can raise the
 * warning, and never the fault. */
void duty_falter(enum duty, const char *cause, ...) PRINTF_LIKE(2, 3);
/* Waiting cannot mend the failure just reported, so it is a fault at once. */
void duty_lose_patience(enum duty);

/* Returns whether the cause of a duty-fails is of a duty that must fail while
 * the agent reaches no leader. */
bool duty_needs_leader(struct slice cause);

/* Raise and clear the conditions, and measure the shares. Each daemon calls
 * this with its pulse. */
void duties_review(const char *daemon, struct instant now);

#endif
