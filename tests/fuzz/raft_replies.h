/* Checks what raftd has sent on a connection against what it has received. */
#ifndef TESTS_FUZZ_RAFT_REPLIES_H
#define TESTS_FUZZ_RAFT_REPLIES_H

#include "common/base/bytes.h"

/* Assert that the replies are well-formed, and belong to the requests in their
 * order. `requests` begins with the first byte of a connection without TLS.
 * Replies to appends and votes must repeat the term of their request. */
void raft_replies_check(struct slice requests, struct slice replies);

#endif
