/* What follows from a failed call; see failure.h. */
#include "failure.h"

enum retry {
	NEVER,
	IF_REPEATABLE, /* a server may have handled the call */
	ALWAYS,	       /* no server has */
};

/* A failure beyond the server may be the same at all servers, so it only raises
 * a doubt. But a server that gives up on our own leader has waited for longer
 * than an election takes. */
/* clang-format off */
static const struct {
	enum retry retry;
	enum blame local, remote;
} rows[] = {
	[FAILURE_VERDICT]       = { NEVER,         BLAME_NONE,   BLAME_NONE },
	[FAILURE_RESTART]       = { IF_REPEATABLE, BLAME_NONE,   BLAME_NONE },
	[FAILURE_LATE]          = { NEVER,         BLAME_DOUBT,  BLAME_DOUBT },
	[FAILURE_NOT_TAKEN]     = { ALWAYS,        BLAME_SERVER, BLAME_SERVER },
	[FAILURE_BROKEN]        = { IF_REPEATABLE, BLAME_SERVER, BLAME_SERVER },
	[FAILURE_NOT_PASSED_ON] = { ALWAYS,        BLAME_SERVER, BLAME_DOUBT },
	[FAILURE_BROKEN_BEYOND] = { IF_REPEATABLE, BLAME_DOUBT,  BLAME_DOUBT },
	[FAILURE_NO_LEADER]     = { ALWAYS,        BLAME_SERVER, BLAME_DOUBT },
	[FAILURE_NO_DATACENTER] = { NEVER,         BLAME_NONE,   BLAME_DOUBT },
};
/* clang-format on */

bool
failure_allows_retry(enum failure failure, bool is_repeatable)
{
	return (rows[failure].retry == ALWAYS ||
		(rows[failure].retry == IF_REPEATABLE && is_repeatable));
}

enum blame
failure_blame(enum failure failure, bool is_remote)
{
	return (is_remote ? rows[failure].remote : rows[failure].local);
}
