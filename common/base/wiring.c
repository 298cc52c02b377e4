/* Arrays made of the tables of daemons, helpers and edges in wiring.h. */
#include <assert.h>

#include "wiring.h"

const struct daemon_row daemon_rows[DAEMON_COUNT] = {
#define X(id, user, reads, writes, network, runs) \
	{ #id, user, reads, writes, network, runs, DAEMON_##id },
	DAEMONS(X)
#undef X
};

const struct daemon_row helper_rows[HELPER_COUNT] = {
#define X(id, of, user, reads, network, runs) \
	{ #id, user, reads, "", network, runs, DAEMON_##of },
	HELPERS(X)
#undef X
};

const char *
daemon_name(enum daemon_id id)
{
	assert(id < DAEMON_COUNT);
	return (daemon_rows[id].name);
}

const char *
daemon_user(enum daemon_id id)
{
	assert(id < DAEMON_COUNT);
	return (daemon_rows[id].user);
}
