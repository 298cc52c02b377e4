/*
 * Keeps the tokens that were set by /v1/agent/token/ for catalogd, which has no
 * disk and may be restarted alone. With enable_token_persistence they are also
 * in raft/acl-tokens.json, in Consul's format.
 *
 * Threads  only the short worker uses the tokens and the file, so calls keep
 *          their order and the event loop never waits for the disk
 * Source   docs/consul/acl.md 6.3
 * Tests    tests/e2e/acl_agent.bats, tests/compat/acl_agent.py
 */
#ifndef RAFTD_KEPT_TOKENS_H
#define RAFTD_KEPT_TOKENS_H

#include "common/ipc/ipc.h"

struct token_store {
	struct buf json; /* an object: secrets by name */
	bool is_loaded;
};

/* Handles Raft.KeepToken and Raft.KeptTokens. */
void on_kept_tokens(struct daemon *, struct call *, const void *request);

#endif
