/*
 * Tells a server that wants to restart how healthy the other voters are.
 *
 * The facts are those of `status` in the run directory. So they need neither a
 * token nor the HTTP API, and they are this server's own view.
 *
 * Tests  tests/system/agent/restart_in_turn_test.py
 */
#ifndef PROCONSUL_QUORUM_H
#define PROCONSUL_QUORUM_H

#include "proconsul/lib/command.h"

enum quorum_state {
	QUORUM_IS_UNKNOWN,
	QUORUM_HAS_NO_LEADER,
	QUORUM_HAS_LEADER, /* which has answered */
};

struct quorum {
	enum quorum_state state;
	bool has_unloadable_backup; /* so a server may not start again */
	/* The rest is set only if there is a leader. */
	size_t listed;	/* servers, with or without a vote */
	size_t voters;	/* including this server */
	size_t healthy; /* voters other than this server */
	size_t earlier; /* voters whose address sorts before this server's */
	uint64_t leader_index;
	/* These are about this server. */
	bool is_voter;
	bool is_healthy;
	uint64_t index;
};

/* Ask all servers through this server's catalogd. Sets run->why to the reason
 * if there is no leader or no answer, and else to the voters that are not
 * healthy. */
struct quorum quorum_survey(struct run *, const char *run_dir);
/* Returns whether raftd's page shows a cluster with only one voter. */
bool quorum_has_one_voter(const char *run_dir);

#endif
