/* The errors that callers cause; see blame.h. */
#include "blame.h"
#include "common/base/err.h"
#include "errors.h"

/* clang-format off */
static const enum error_kind excused[] = {
	/* Limits and access control. httpd and dnsd find out for themselves
	 * whether a refused token was the agent's. */
	ERROR_RATE_EXCEEDED, ERROR_QUOTA_EXCEEDED, ERROR_VIEW_REFUSED,
	ERROR_DENIED, ERROR_NO_TOKEN, ERROR_BOOTSTRAP_OVER,
	/* Features that are off, or that a rolling change has yet to bring. */
	ERROR_NO_METHOD, ERROR_NO_MESH, ERROR_ACLS_DISABLED, ERROR_ACLS_LEGACY,
	ERROR_HISTORY_OFF, ERROR_NOT_ENROLLING, ERROR_NAMESPACE,
	/* Things that do not exist. */
	ERROR_NO_DATACENTER, ERROR_NO_SERVICE, ERROR_NO_CHECK, ERROR_NO_QUERY,
	ERROR_NO_INTENTION, ERROR_NO_SUBJECT, ERROR_HISTORY_GONE,
	ERROR_HISTORY_AHEAD,
	/* Bad requests. */
	ERROR_NODE_ID_TAKEN, ERROR_BAD_INTENTION_ID, ERROR_FOREIGN_DOMAIN,
	ERROR_BAD_CHANGES, ERROR_HISTORY_KEPT, ERROR_OF_SIDECAR,
	ERROR_BAD_SAFEGUARD, ERROR_BAD_ENROLLMENT,
};
/* clang-format on */

/* Returns whether a request's content, or a flood of requests, can cause it. */
static bool
is_of_request(enum err err)
{
	return (err == ERR_INVALID || err == ERR_TOO_BIG ||
		err == ERR_TOO_DEEP || err == ERR_NOT_FOUND ||
		err == ERR_EXISTS || err == ERR_FULL);
}

/* Handlers refuse bad requests with hundreds of texts that have no kind, and so
 * do Consul's servers. Such a text is therefore the caller's, unless it comes
 * from a layer below the handlers. */
static bool
is_of_handler(struct slice cause)
{
	static const char *const layers[] = { "read tcp ", "write tcp ",
		"remote error: ", "local error: ", "tls: ",
		"i/o deadline reached", "failed to write the Raft log" };

	for (enum err err = 0; err < ERR_COUNT; err++)
		if (slice_is(cause, err_text(err)))
			return (is_of_request(err));
	for (size_t i = 0; i < COUNT_OF(layers); i++)
		if (slice_starts_with(cause, slice_of_text(layers[i])))
			return (false);
	return (!error_is_outage(cause));
}

bool
blame_is_callers(struct slice error)
{
	enum error_kind kind = error_kind(error);

	for (size_t i = 0; i < COUNT_OF(excused); i++)
		if (kind == excused[i])
			return (true);
	return (kind == ERROR_OTHER && is_of_handler(error_cause(error)));
}
