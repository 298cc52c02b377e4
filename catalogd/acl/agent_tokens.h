/*
 * The agent's own tokens. Of all daemons only catalogd gets them with the
 * configuration; it puts them into the calls of the others.
 *
 * Order   a token that was set through the API wins over the configuration:
 *	   until the next reload or, with enable_token_persistence, for good
 * Source  docs/consul/acl.md 6.2, 6.3
 */
#ifndef CATALOGD_AGENT_TOKENS_H
#define CATALOGD_AGENT_TOKENS_H

#include "common/ipc/ipc.h"

struct catalogd;

enum agent_token {
	AGENT_TOKEN_DEFAULT,
	AGENT_TOKEN_AGENT, /* the default token if it is not set */
	AGENT_TOKEN_AGENT_MASTER,
	AGENT_TOKEN_REPLICATION,
	AGENT_TOKEN_COUNT,
};

/* Returns a token, or an empty text. It is lent until the end of the turn. */
struct slice agent_token(const struct catalogd *, enum agent_token);

#endif
