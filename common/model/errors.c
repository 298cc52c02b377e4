/* The kinds of errors; see errors.h. */
#include <string.h>

#include "acl_types.h"
#include "change_types.h"
#include "common/base/err.h"
#include "errors.h"
#include "enroll_types.h"
#include "history_types.h"
#include "intention_types.h"
#include "safeguard_types.h"
#include "view_types.h"
#include "withdrawal_types.h"

#define FORWARDED "rpc error making call: "

static const char *const prefixes[] = { FORWARDED,
	"Error communicating with the ACL Datacenter: " };

/* The first row that fits counts. An error whose first words are few must also
 * have the row's middle and end. */
/* clang-format off */
static const struct error_row {
	enum error_kind kind;
	const char *begin, *middle, *end;
} rows[] = {
	{ ERROR_NO_SERVERS,       "No known Consul servers" },
	{ ERROR_NOT_SENT,         "rpc error getting client: " },
	/* In TLS 1.3 the server refuses a certificate only after the client has
	 * sent its call, but it reads none of that. */
	{ ERROR_NOT_SENT,         "remote error: tls: ", "certificate", "" },
	{ ERROR_TURNED_AWAY,      "server ", TURNED_AWAY_WORDS, TURNED_AWAY_END },
	{ ERROR_BROKEN,           "EOF" },
	{ ERROR_BROKEN,           "unexpected EOF" },
	{ ERROR_BROKEN,           "stream closed" },
	{ ERROR_BROKEN,           "session shutdown" },
	{ ERROR_BROKEN,           "keepalive timeout" },
	{ ERROR_BROKEN,           "connection write timeout" },
	{ ERROR_BROKEN,           "catalogd has restarted: EOF" },
	{ ERROR_SILENT,           "the server does not answer" },
	{ ERROR_NO_LEADER,        "No cluster leader" },
	{ ERROR_NO_DATACENTER,    "No path to datacenter" },
	{ ERROR_NO_METHOD,        "rpc: can't find " },
	{ ERROR_OTHER_BUILD,      "two daemons are of different builds" },
	{ ERROR_RATE_EXCEEDED,    "RPC rate limit exceeded" },
	{ ERROR_QUOTA_EXCEEDED,   QUOTA_EXCEEDED },
	{ ERROR_VIEW_REFUSED,     VIEW_REFUSED },
	{ ERROR_BOOTSTRAP_OVER,   ACL_BOOTSTRAP_IS_OVER },
	/* The same as the body of an HTTP answer. */
	{ ERROR_BOOTSTRAP_OVER,   ACL_DENIED ": " ACL_BOOTSTRAP_IS_OVER },
	{ ERROR_BOOTSTRAP_OVER,   ACL_DENIED ": " FORWARDED },
	{ ERROR_DENIED,           ACL_DENIED },
	{ ERROR_NO_TOKEN,         ACL_NOT_FOUND },
	{ ERROR_NO_TOKEN,         ACL_NOT_BOOTSTRAPPED ": " ACL_NOT_FOUND },
	{ ERROR_ACLS_DISABLED,    ACL_DISABLED },
	{ ERROR_ACLS_LEGACY,      "The ACL system is currently in legacy mode" },
	{ ERROR_NODE_ID_TAKEN,    "Node ID ", " belongs to another node", "" },
	{ ERROR_NO_SERVICE,       "Unknown service " },
	{ ERROR_NO_CHECK,         "Unknown check " },
	{ ERROR_NO_QUERY,         QUERY_NOT_FOUND },
	{ ERROR_NO_MESH,          "mesh needs proconsul " },
	{ ERROR_NO_MESH,          "invalid config entry kind: mesh" },
	{ ERROR_NO_INTENTION,     INTENTION_NOT_FOUND },
	{ ERROR_BAD_INTENTION_ID, "failed intention lookup: index error: " },
	{ ERROR_NAMESPACE,        "Invalid ", "NS(", "Consul Enterprise feature" },
	{ ERROR_FOREIGN_DOMAIN,   "SPIFFE ID in CSR from a different trust domain" },
	{ ERROR_BAD_CHANGES,      CHANGES_INVALID },
	{ ERROR_HISTORY_OFF,      HISTORY_OFF },
	{ ERROR_HISTORY_GONE,     HISTORY_GONE },
	{ ERROR_HISTORY_AHEAD,    HISTORY_AHEAD },
	{ ERROR_HISTORY_KEPT,     HISTORY_KEPT },
	{ ERROR_OF_SIDECAR,       "\"", WITHDRAWAL_OF_SIDECAR, ": put that back" },
	{ ERROR_BAD_SAFEGUARD,    SAFEGUARD_BAD_LIMIT },
	{ ERROR_BAD_SAFEGUARD,    SAFEGUARD_BAD_FLOOR },
	{ ERROR_BAD_ENROLLMENT,   ENROLL_INVALID },
	{ ERROR_NOT_ENROLLING,    ENROLL_REFUSED },
	{ ERROR_NO_SUBJECT,       SAFEGUARD_UNKNOWN },
};
/* clang-format on */

struct slice
error_cause(struct slice text)
{
	for (size_t i = 0; i < COUNT_OF(prefixes);) {
		struct slice prefix = slice_of_text(prefixes[i++]);

		if (slice_starts_with(text, prefix)) {
			text = slice_tail(text, prefix.size);
			i = 0;
		}
	}
	return (text);
}

static bool
fits(const struct error_row *row, struct slice text)
{
	if (!slice_starts_with(text, slice_of_text(row->begin)))
		return (false);
	return (row->middle == NULL ||
		(slice_ends_with(text, slice_of_text(row->end)) &&
		    memmem(text.data, text.size, row->middle,
			strlen(row->middle)) != NULL));
}

enum error_kind
error_kind(struct slice text)
{
	text = error_cause(text);
	for (size_t i = 0; i < COUNT_OF(rows); i++)
		if (fits(&rows[i], text))
			return (rows[i].kind);
	return (ERROR_OTHER);
}

bool
error_is_denial(struct slice text)
{
	enum error_kind kind = error_kind(text);

	return (kind == ERROR_DENIED || kind == ERROR_NO_TOKEN);
}

bool
error_is_leaderless(struct slice text)
{
	enum error_kind kind = error_kind(text);

	return (kind == ERROR_NO_LEADER || kind == ERROR_TURNED_AWAY);
}

bool
error_is_outage(struct slice text)
{
	static const char *const others[] = { DATACENTER_UNREACHABLE,
		LEADERSHIP_LOST, LEADER_BUSY, LEADER_NOT_READY,
		"node is not the leader", "catalogd does not answer" };
	struct slice cause = error_cause(text);

	switch (error_kind(cause)) {
	case ERROR_NO_SERVERS:
	case ERROR_NOT_SENT:
	case ERROR_TURNED_AWAY:
	case ERROR_BROKEN:
	case ERROR_SILENT:
	case ERROR_NO_LEADER:
	case ERROR_OTHER_BUILD:
		return (true);
	default:
		break;
	}
	for (size_t i = 0; i < COUNT_OF(others); i++)
		if (slice_starts_with(cause, slice_of_text(others[i])))
			return (true);
	return (slice_is(cause, err_text(ERR_TIMEOUT)) ||
		slice_is(cause, err_text(ERR_PEER_GONE)));
}

struct slice
error_retry_after(struct slice text)
{
	size_t at = text.size;

	while (at > 0 && text.data[at - 1] >= '0' && text.data[at - 1] <= '9')
		at--;
	if (error_kind(text) != ERROR_RATE_EXCEEDED ||
	    !slice_ends_with(slice_head(text, at), SLICE(RETRY_AFTER)))
		return (SLICE(""));
	return (slice_tail(text, at));
}

bool
error_is_verdict(struct slice error)
{
	enum error_kind kind = error_kind(error);

	return (error_is_denial(error) || kind == ERROR_OTHER ||
		kind == ERROR_NO_SERVICE || kind == ERROR_NO_CHECK);
}

bool
error_may_have_applied(struct slice error)
{
	return (error_may_arrive(error) || error_kind(error) == ERROR_OTHER);
}

bool
error_may_arrive(struct slice error)
{
	static const char *const network_ends[] = { "i/o timeout",
		"i/o deadline reached", "connection timed out",
		"connection reset", "connection reset by peer", "broken pipe",
		"no route to host" };
	enum error_kind kind = error_kind(error);
	struct slice cause = error_cause(error);

	if (kind != ERROR_OTHER)
		return (kind == ERROR_BROKEN || kind == ERROR_SILENT);
	for (size_t i = 0; i < COUNT_OF(network_ends); i++)
		if (slice_ends_with(cause, slice_of_text(network_ends[i])))
			return (true);
	return (slice_is(cause, err_text(ERR_TIMEOUT)) ||
		slice_is(cause, err_text(ERR_PEER_GONE)));
}

bool
error_allows_retry(struct slice error, bool is_repeatable)
{
	enum error_kind kind = error_kind(error);

	return (kind == ERROR_NOT_SENT || kind == ERROR_TURNED_AWAY ||
		kind == ERROR_NO_LEADER ||
		(kind == ERROR_BROKEN && is_repeatable));
}

bool
error_is_interruption(struct slice error)
{
	return (
	    error_kind(error) == ERROR_BROKEN ||
	    error_kind(error) == ERROR_SILENT ||
	    slice_starts_with(error_cause(error), SLICE("leadership lost")));
}

bool
error_is_own_dial(struct slice error)
{
	return (slice_starts_with(error, SLICE("rpc error getting client: ")));
}

bool
error_is_beyond(struct slice error)
{
	struct slice cause = error_cause(error);
	size_t own = error_is_own_dial(cause) ? 0 : SLICE(FORWARDED).size;

	return (error.size - cause.size > own);
}

int
error_http_status(enum error_kind kind)
{
	switch (kind) {
	case ERROR_DENIED:
		return (403);
	case ERROR_NO_TOKEN:
		return (403);
	case ERROR_RATE_EXCEEDED:
		return (429);
	case ERROR_QUOTA_EXCEEDED:
		return (507);
	case ERROR_HISTORY_OFF:
		return (501);
	case ERROR_HISTORY_GONE:
		return (410);
	case ERROR_HISTORY_AHEAD:
		return (400);
	case ERROR_HISTORY_KEPT:
		return (502);
	case ERROR_BAD_SAFEGUARD:
		return (400);
	case ERROR_BAD_ENROLLMENT:
		return (400);
	case ERROR_NOT_ENROLLING:
		return (409);
	default:
		return (500);
	}
}

enum grpc_status
error_login_status(struct slice text)
{
	text = error_cause(text);
	switch (error_kind(text)) {
	case ERROR_DENIED:
		return (GRPC_PERMISSION_DENIED);
	case ERROR_RATE_EXCEEDED:
	case ERROR_QUOTA_EXCEEDED:
		return (GRPC_RESOURCE_EXHAUSTED);
	case ERROR_ACLS_DISABLED:
	case ERROR_ACLS_LEGACY:
		return (GRPC_FAILED_PRECONDITION);
	case ERROR_NO_DATACENTER:
		return (GRPC_UNAVAILABLE);
	default:
		break;
	}
	if (slice_starts_with(text, SLICE("256 logins are under way")))
		return (GRPC_RESOURCE_EXHAUSTED);
	if (error_is_outage(text))
		return (GRPC_UNAVAILABLE);
	if (slice_starts_with(text, SLICE("Token replication is required")))
		return (GRPC_FAILED_PRECONDITION);
	return (GRPC_UNAUTHENTICATED);
}
