/*
 * Makes the report of `proconsul why` from the facts about a name (facts.h).
 * The report has a verdict, which says whether DNS finds the name, and a
 * finding for each cause that keeps the name or an instance out of DNS.
 *
 * This code does no input or output. It applies the same rules as dnsd
 * (dns_question.h, dns_instance.h), so that it can explain dnsd's answer.
 *
 * Memory  the parts of a report are in the arena, or point into the facts
 */
#ifndef WHY_REPORT_H
#define WHY_REPORT_H

#include "facts.h"

/* clang-format off */

/* The causes, in the order in which the report lists their findings. Scripts
 * rely on the words of the second column, which proconsul-why(1) lists. The
 * last column says whether the cause begins at a time that can be shown. */
#define CAUSES(X)                                                              \
	X(DNS_OFF,             "dns-off",             false)                   \
	X(DNSD_MISSING,        "dnsd-missing",        true)                    \
	X(DNS_FAILS,           "dns-fails",           false)                   \
	X(DNS_STALE,           "dns-stale",           false)                   \
	X(DNS_DIFFERS,         "dns-differs",         false)                   \
	X(NAME_UNFIT,          "name-unfit",          false)                   \
	X(WRONG_DOMAIN,        "wrong-domain",        false)                   \
	X(WRONG_FORM,          "wrong-form",          false)                   \
	X(WRONG_TYPE,          "wrong-type",          false)                   \
	X(NO_DATACENTER,       "no-datacenter",       false)                   \
	X(NO_QUERY,            "no-query",            false)                   \
	X(SYNC_REFUSED,        "sync-refused",        true)                    \
	X(SYNC_PENDING,        "sync-pending",        true)                    \
	X(OTHER_DATACENTER,    "other-datacenter",    false)                   \
	X(DEREGISTERED,        "deregistered",        true)                    \
	X(NOT_REGISTERED,      "not-registered",      false)                   \
	X(DESTINATION,         "outside-destination", false)                   \
	X(NO_PROXY,            "no-proxy",            false)                   \
	X(NO_GATEWAY,          "no-gateway",          false)                   \
	X(RELOAD_REFUSED,      "reload-refused",      true)                    \
	X(RELOAD_MISSING,      "reload-missing",      true)                    \
	X(TOKEN_UNKNOWN,       "dns-token-unknown",   true)                    \
	X(TOKEN_LOCAL,         "dns-token-local",     false)                   \
	X(TOKEN_SERVICE,       "dns-token-service",   true)                    \
	X(TOKEN_NODE,          "dns-token-node",      true)                    \
	X(FLOOR_HOLDS,         "floor-holds",         false)                   \
	X(FLOOR_IDLE,          "floor-keeps-none",    false)                   \
	X(NODE_FAILED,         "node-failed",         true)                    \
	X(DAEMON_MISSING,      "daemon-missing",      true)                    \
	X(NODE_TROUBLED,       "node-in-trouble",     false)                   \
	X(NODE_MAINTENANCE,    "node-maintenance",    true)                    \
	X(SERVICE_MAINTENANCE, "service-maintenance", true)                    \
	X(OUT_OF_TRAFFIC,      "out-of-traffic",      true)                    \
	X(PORT_TAKEN,          "port-taken",          true)                    \
	X(CHECK_CRITICAL,      "check-critical",      true)                    \
	X(CHECK_PENDING,       "check-pending",       true)                    \
	X(CHECK_WARNING,       "check-warning",       true)                    \
	X(CHECK_FLAPS,         "check-flaps",         false)                   \
	X(CHECK_NOT_RUN,       "check-not-run",       false)                   \
	X(NOT_SHARED,          "not-shared",          false)                   \
	X(COPY_IN_TRAFFIC,     "copy-in-traffic",     false)                   \
	X(INSTANCE_COPIES,     "instance-copies",     false)                   \
	X(TAG,                 "tag",                 true)                    \
	X(PORT,                "port",                false)                   \
	X(QUERY_EXCLUDES,      "query-excludes",      true)                    \
	X(QUERY_FAILOVER,      "query-failover",      false)                   \
	X(ADDRESS_UNFIT,       "address-unfit",       true)                    \
	X(ADDRESS_FAMILY,      "address-family",      true)                    \
	X(ADDRESS_UNRESOLVED,  "address-unresolved",  false)                   \
	X(ADDRESS_IS_NAME,     "address-is-name",     true)                    \
	X(WEIGHT_ZERO,         "weight-zero",         false)                   \
	X(NO_ENTRY,            "no-gateway-entry",    false)                   \
	X(LISTENER_BROKEN,     "listener-broken",     false)                   \
	X(CERT_ENDED,          "certificate-expired", false)                   \
	X(CERT_ENDS,           "certificate-expires", false)                   \
	X(ROUTE_BROKEN,        "route-broken",        false)                   \
	X(NO_ROUTE,            "no-route",            false)                   \
	X(CALLER_CRITICAL,     "caller-critical",     false)                   \
	X(NOT_TRANSPARENT,     "not-transparent",     false)                   \
	X(LOCAL_PORT,          "local-port",          false)                   \
	X(OWN_SERVICE,         "own-service",         false)                   \
	X(NO_VIRTUAL,          "no-virtual-address",  false)                   \
	X(CONTESTED,           "address-contested",   false)                   \
	X(NOT_DIRECT,          "not-dialed-directly", false)                   \
	X(INTENTION_DENIES,    "intention-denies",    false)                   \
	X(PERMISSIONS,         "has-permissions",     false)                   \
	X(REROUTED,            "rerouted",            false)                   \
	X(NO_INSTANCE,         "no-healthy-instance", false)                   \
	X(MESH_ONLY,           "mesh-only",           false)                   \
	X(PASSTHROUGH,         "passthrough",         false)                   \
	X(NEEDS_TLS,           "needs-mutual-tls",    false)                   \
	X(PERMISSIVE,          "permissive",          false)                   \
	X(PROXY_UNSERVED,      "proxy-unserved",      false)                   \
	X(PROXY_REJECTS,       "proxy-rejects",       false)                   \
	X(PROXY_OMITS,         "proxy-omits",         false)

/* If KeepsOut is false, the finding is only a remark. Since is the time at
 * which the cause began, or empty if that is not known. */
#define FINDING(F) \
	F(STR, _, cause, "Cause", 0, 0) \
	F(BOOL, _, keeps_out, "KeepsOut", 0, 0) \
	F(STR, _, node, "Node", 0, 0) \
	F(STR, _, service_id, "ServiceID", 0, 0) \
	F(STR, _, check_id, "CheckID", 0, 0) \
	F(STR, _, text, "Text", 0, 0) \
	F(STR, _, since, "Since", 0, 0) \
	F(STR, _, output, "Output", 0, 0) \
	F(STR, _, advice, "Advice", 0, 0)

/* Only the report of a call (call.h) has From and Service. Its Instances are
 * the caller's sidecars. Timeline has the events of each instance together, the
 * oldest first, and begins with the instance that has the latest. */
#define REPORT(F) \
	F(STR, _, name, "Name", 0, 0) \
	F(STR, _, caller, "From", 0, JSON_OMITEMPTY) \
	F(STR, _, service, "Service", 0, JSON_OMITEMPTY) \
	F(STR, _, verdict, "Verdict", 0, 0) \
	F(U64, _, instances, "Instances", 0, 0) /* in the catalog */ \
	F(U64, _, given, "InDNS", 0, 0) \
	F(BOOL, _, counts_nodes, "CountsNodes", 0, JSON_SKIP) /* in these two */ \
	F(LIST, finding, findings, "Findings", 0, JSON_EMPTY_LIST) \
	F(LIST, served_proxy, proxies, "Proxies", 0, JSON_OMITEMPTY) \
	F(STRS, _, near, "Near", 0, JSON_EMPTY_LIST) \
	F(STRS, _, unknown, "Unknown", 0, JSON_EMPTY_LIST) \
	F(LIST, happening, timeline, "Timeline", 0, JSON_OMITEMPTY) \
	F(STR, _, timeline_gap, "TimelineGap", 0, JSON_OMITEMPTY)

/* clang-format on */

#define VERDICT_FOUND	  "found"
#define VERDICT_NOT_FOUND "not-found"
#define VERDICT_UNKNOWN	  "unknown"

enum cause {
#define X(id, word, has_beginning) CAUSE_##id,
	CAUSES(X)
#undef X
	    CAUSE_COUNT
};

struct finding {
	FINDING(TYPE_MEMBER)
};

struct report {
	REPORT(TYPE_MEMBER)
};

struct report report_of(const struct facts *, struct arena *);
bool finding_has_beginning(const struct finding *);

#endif
