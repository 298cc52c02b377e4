/*
 * The first words of errors for which a request is not to blame. errors.c gives
 * each its kind, so a producer must take them from here.
 *
 * Tests  tests/common/errors_test.c, tests/vectors/errors.txt
 */
#ifndef COMMON_OUTAGE_TEXTS_H
#define COMMON_OUTAGE_TEXTS_H

/* clang-format off */
/* A daemon or a server has failed. */
#define OUTAGE_BAD_DAEMON_REPLY        "another daemon of this agent sent a malformed reply"
#define OUTAGE_BAD_LEADER_REPLY        "the leader sent a malformed reply"
#define OUTAGE_BAD_LEADER_RESPONSE     "the leader sent a malformed response"
#define OUTAGE_BAD_RAFT_CONFIGURATION  "malformed Raft configuration"
#define OUTAGE_BAD_VERSIONS            "a server sent malformed version information"
#define OUTAGE_NO_PROXY_LIST           "httpd did not return the list of connected proxies"
#define OUTAGE_TOKENS_NOT_SAVED        "Failed to persist tokens"
#define OUTAGE_COUNT_TIMED_OUT         "counting the services timed out"
#define OUTAGE_SNAPSHOT_UNREAD         "the server did not read the whole snapshot"
#define OUTAGE_SERVER_CLOSED           "the connection to the server was closed"
#define OUTAGE_DNS_TOKEN_UNRESOLVED    "the DNS token cannot be resolved"

/* An agent cannot handle the call for now. */
#define OUTAGE_NO_HEALTHD              "healthd is not running"
#define OUTAGE_FLOORS_UNCHECKED        "the new leader has not yet checked"
#define OUTAGE_LEADER_LACKS_GOSSIPD    "the leader's gossipd is not ready"
#define OUTAGE_LEADER_LACKS_CHECK      "the leader is responsible for this check, but"
#define OUTAGE_SHARED_CHECKS_MOVED     "this server no longer runs the checks"
#define OUTAGE_ACLS_NOT_REPLICATED     "this datacenter has not yet replicated the ACLs"
#define OUTAGE_NO_AUTOPILOT_CONFIG     "autopilot config not initialized yet"
#define OUTAGE_NO_PRIMARY_ROOT         "primary datacenter does not have an active root CA"

/* Other requests are in the way. */
#define OUTAGE_RESTORE_UNDER_WAY       "a snapshot is being restored"
#define OUTAGE_TOO_MANY_TRANSFERS      "too many snapshot saves or restores are in progress"
#define OUTAGE_TOO_MANY_SURVEYS        "too many status requests are already waiting"
#define OUTAGE_TOO_MANY_REFUSALS       "too many enrollment requests from this address"
#define OUTAGE_TOO_MANY_KEYRING_CALLS  "64 keyring operations are already waiting"
#define OUTAGE_KEEPS_BEING_REPLACED    "concurrent requests keep replacing"
#define OUTAGE_JOIN_TOKEN_BUSY         "the leader is busy updating a join token"

/* These follow "the server NAME". */
#define OUTAGE_NO_CONTACT              " has lost contact with the leader"
/* clang-format on */

#endif
