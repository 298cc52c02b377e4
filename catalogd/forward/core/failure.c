/* What follows from a failed call; see failure.h. */
#include "failure.h"

/* A failure beyond the server may be the same at all servers, so it only raises
 * a doubt. But a server that gives up on our own leader has waited for longer
 * than an election takes. */
/* clang-format off */
static const struct {
	enum blame local, remote;
} rows[] = {
	[FAILURE_VERDICT]       = { BLAME_NONE,   BLAME_NONE },
	[FAILURE_RESTART]       = { BLAME_NONE,   BLAME_NONE },
	[FAILURE_LATE]          = { BLAME_DOUBT,  BLAME_DOUBT },
	[FAILURE_NOT_TAKEN]     = { BLAME_SERVER, BLAME_SERVER },
	[FAILURE_BROKEN]        = { BLAME_SERVER, BLAME_SERVER },
	[FAILURE_NOT_PASSED_ON] = { BLAME_SERVER, BLAME_DOUBT },
	[FAILURE_BROKEN_BEYOND] = { BLAME_DOUBT,  BLAME_DOUBT },
	[FAILURE_NO_LEADER]     = { BLAME_SERVER, BLAME_DOUBT },
	[FAILURE_NO_DATACENTER] = { BLAME_NONE,   BLAME_DOUBT },
};
/* clang-format on */

enum blame
failure_blame(enum failure failure, bool is_remote)
{
	return (is_remote ? rows[failure].remote : rows[failure].local);
}
