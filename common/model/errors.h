/*
 * The kinds of errors that decide something: an HTTP status, a retry, a name
 * that does not exist.
 *
 * Between agents an error is only a text, and it may quote what the caller
 * sent. So a text is matched where it begins, after the prefixes that each
 * forwarding agent adds, and never searched. An error that quotes a caller must
 * begin with words of its own.
 *
 * Source  docs/consul/rpc.md 5
 * Tests   tests/common/errors_test.c
 */
#ifndef COMMON_ERRORS_H
#define COMMON_ERRORS_H

#include "common/base/bytes.h"
#include "grpc_status.h"

#define QUOTA_EXCEEDED "State quota exceeded"

/* Errors of Consul that end a request by no fault of its caller. */
#define DATACENTER_UNREACHABLE "Remote DC has no server currently reachable"
#define LEADERSHIP_LOST	       "leadership lost while committing log"
#define LEADER_BUSY	       "timed out enqueuing operation"
#define LEADER_NOT_READY       "Not ready to serve consistent reads"

/* The output of the check serfHealth for a member that gossip calls failed. */
#define MEMBER_UNREACHABLE "Agent not live or unreachable"

/* Stands before the seconds with which the refusal by a stored limit ends. */
#define RETRY_AFTER "; seconds to wait: "

/* The error with which a server turns a call of another agent away, unread. Its
 * end makes Consul's agents try another server. */
#define TURNED_AWAY_FORMAT "server %s" TURNED_AWAY_WORDS "%s" TURNED_AWAY_END
#define TURNED_AWAY_WORDS  " takes no calls, as "
#define TURNED_AWAY_END	   ": No cluster leader"

enum error_kind {
	ERROR_OTHER,
	/* The way to a server. */
	ERROR_NO_SERVERS,
	ERROR_NOT_SENT, /* the last agent could not connect to the next */
	ERROR_TURNED_AWAY,
	ERROR_BROKEN, /* a connection ended while the call was open */
	ERROR_SILENT, /* a client's server does not answer */
	ERROR_NO_LEADER,
	ERROR_NO_DATACENTER,
	ERROR_NO_METHOD,
	ERROR_OTHER_BUILD,
	/* Limits. */
	ERROR_RATE_EXCEEDED,
	ERROR_QUOTA_EXCEEDED,
	ERROR_VIEW_REFUSED,
	/* Access control. */
	ERROR_DENIED,
	ERROR_NO_TOKEN,
	ERROR_ACLS_DISABLED,
	ERROR_ACLS_LEGACY,
	ERROR_BOOTSTRAP_OVER,
	/* Errors of single methods. */
	ERROR_NODE_ID_TAKEN,
	ERROR_NO_SERVICE,
	ERROR_NO_CHECK,
	ERROR_NO_QUERY,
	ERROR_NO_MESH, /* some servers lack this kind of entry */
	ERROR_NO_INTENTION,
	ERROR_BAD_INTENTION_ID,
	ERROR_NAMESPACE,
	ERROR_FOREIGN_DOMAIN,
	ERROR_BAD_CHANGES,
	ERROR_HISTORY_OFF,
	ERROR_HISTORY_GONE,
	ERROR_HISTORY_AHEAD,
	ERROR_HISTORY_KEPT,
	ERROR_OF_SIDECAR,
	ERROR_BAD_SAFEGUARD,
	ERROR_BAD_ENROLLMENT,
	ERROR_NOT_ENROLLING,
	ERROR_NO_SUBJECT, /* of a limit or floor, or of enrollment */
};

/* Returns the text without the prefixes of forwarding. */
struct slice error_cause(struct slice);
enum error_kind error_kind(struct slice);
/* Returns whether the token is unknown or lacks a right. */
bool error_is_denial(struct slice);
/* Returns whether there is no leader, or a server has turned the call away. */
bool error_is_leaderless(struct slice);
/* Returns whether a request has failed because of the cluster or its network,
 * and not for what it asks. A limit that refuses it does not count. */
bool error_is_outage(struct slice);
/* Returns whether the error may be a verdict on the object or the token of a
 * request. */
bool error_is_verdict(struct slice);
/* Returns whether the call may have changed the state. */
bool error_may_have_applied(struct slice);
/* Returns whether the call may still be on its way. */
bool error_may_arrive(struct slice);
/* Returns whether a forwarding agent may send the call again. `is_repeatable`
 * says that the call does no harm if it is handled twice. */
bool error_allows_retry(struct slice, bool is_repeatable);
/* Returns whether a server or the leader was lost during the call, so that the
 * sender of a repeatable call may ask the next. */
bool error_is_interruption(struct slice);
/* Returns whether this agent itself could not connect to the server. */
bool error_is_own_dial(struct slice);
/* Returns whether the error arose behind the server that this agent has
 * called. */
bool error_is_beyond(struct slice);
/* Returns the digits for Retry-After if a stored limit has refused the call, or
 * else an empty text. */
struct slice error_retry_after(struct slice);

/* Returns the HTTP status of the kind, unless a method has its own. */
int error_http_status(enum error_kind);
/* Returns the status of gRPC for a login that has failed. */
enum grpc_status error_login_status(struct slice);

#endif
