/*
 * Marks: keys of our own in an encoded request, which say where it is from.
 * The client's is set while ACLs are on, on a withdrawal, and where limits must
 * tell users from agents (spared.h).
 * Consul ignores marks, and drops them when it forwards a request.
 *
 * If a request has MARK_CLIENT, its refusal ends up at an httpd of ours, and
 * with MARK_WHY at a healthd. Only then does the text go on with MARK_REASON
 * and the missing right, which httpd moves into a header.
 *
 * Trust  a peer can claim any client, so that mark grants no right. raftd
 *        overrides any MARK_AGENT. MARK_FIRST counts only from a server,
 *        MARK_AS_AGENT and MARK_OF_FILE only from healthd, and MARK_VIEW and
 *        MARK_BASE only change the form of a reply
 * Tests  tests/fuzz/mark_fuzz.c
 */
#ifndef COMMON_MARK_H
#define COMMON_MARK_H

#include "ipc.h"

#define MARK_CLIENT "FromClient" /* the HTTP client's address, by httpd */
#define MARK_AGENT  "FromAgent"	 /* that of the last agent, by raftd */
#define MARK_FIRST  "FirstAgent" /* that of the first agent, by a follower */
#define MARK_WHY    "WhyRefused"
#define MARK_REASON "\nACL: "
/* Asks for the agent token in place of the default token, for a removal. */
#define MARK_AS_AGENT "AsAgent"
/* Asks for the token of definitions in files in place of the default token. */
#define MARK_OF_FILE "OfFile"
/* A client agent is beyond limits.rpc_rate: refuse the call unless limits spare
 * it. */
#define MARK_OVER_RATE "OverRate"
/* healthd repeats this push soon, so a stored limit may refuse it. */
#define MARK_MAY_WAIT "MayWait"
#define MARK_VIEW     "View" /* an encoded view_options, by catalogd */
#define MARK_BASE     "Base" /* the digest of an earlier reply, by httpd */

/* Append the request with this key set to a text. A request that is no map is
 * appended as it is. */
void mark_put(
    struct buf *out, struct slice request, const char *key, struct slice text);
/* The same for a request that is one whole object, without reading it. An
 * earlier entry with this key stays, but mark_get() takes the last. */
void mark_append(
    struct buf *out, struct slice request, const char *key, struct slice text);
/* Like edge_ask_bytes(), after mark_append() unless the text is NULL. */
uint64_t mark_ask(struct edge *, enum method, struct slice request,
    const char *key, const char *text, struct duration deadline,
    answer_fn *done, void *arg);
/* Returns the text of a key, or an empty one. */
struct slice mark_get(struct slice request, const char *key);
/* Cut the reason off an error text and return it. It is empty, or one line that
 * is safe in a header. */
struct slice mark_take_reason(struct slice *error);
/* Append a reason, unless it is empty, in the words with which today's Consul
 * goes on after "Permission denied". */
void mark_put_lack(struct buf *, struct slice reason);

#endif
