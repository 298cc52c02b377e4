/*
 * A mark is an extra key that our daemons add to an encoded request, mostly to
 * say where the request comes from. Consul ignores marks, and drops them when
 * it forwards a request.
 *
 * httpd sets MARK_CLIENT while ACLs are on, on writes, and for methods whose
 * limits must tell users from agents (spared.h).
 *
 * If ACLs refuse a request that has MARK_CLIENT or MARK_WHY, the error text
 * goes on with MARK_REASON and the missing right. These marks show that the
 * refusal ends up at an httpd or a healthd of ours, and httpd moves the reason
 * into a header. All other refusals have only Consul's text.
 *
 * Trust  A peer can claim any client, so MARK_CLIENT grants no right. Any HTTP
 *        client can choose MARK_CLAIMED, which is only recorded. raftd
 *        overrides any MARK_AGENT. MARK_FIRST counts only from a server, and
 *        MARK_AS_AGENT and MARK_OF_FILE choose a token only for healthd.
 *        MARK_VIEW, MARK_BASE and MARK_CROWD only change the form of a reply.
 * Tests  tests/fuzz/mark_fuzz.c
 */
#ifndef COMMON_MARK_H
#define COMMON_MARK_H

#include "ipc.h"

/* httpd sets this to the address of the HTTP client. */
#define MARK_CLIENT "FromClient"
/* Beside MARK_CLIENT, httpd sets this to the first field of X-Forwarded-For. It
 * need not be an address. */
#define MARK_CLAIMED "ClaimedClient"
/* raftd sets this to the address of the agent from which it got the request. */
#define MARK_AGENT "FromAgent"
/* A server that forwards a request sets this to the agent that first sent
 * it. */
#define MARK_FIRST "FirstAgent"
/* A server puts this key first in a request for another datacenter. */
#define MARK_WAN "CrossedWAN"
/* healthd sets this to learn which right a refused request lacks. */
#define MARK_WHY "WhyRefused"
/* This is not a mark. It separates an error text from the missing right. */
#define MARK_REASON "\nACL: "
/* Asks for the agent token in place of the default token, for a removal or for
 * the status of a check. Servers then take only a check that they have. */
#define MARK_AS_AGENT "AsAgent"
/* Asks for the token of definitions in files in place of the default token. */
#define MARK_OF_FILE "OfFile"
/* A client agent is beyond limits.rpc_rate: refuse the call unless limits spare
 * it. */
#define MARK_OVER_RATE "OverRate"
/* healthd repeats this push soon, so a stored limit may refuse it. */
#define MARK_MAY_WAIT "MayWait"
/* catalogd sets this to an encoded view_options. */
#define MARK_VIEW "View"
/* httpd sets this to the digest of an earlier reply that it still has. */
#define MARK_BASE "Base"
/* Beside MARK_BASE, httpd sets this if other blocking reads wait for the same
 * list, so that even a short one is worth sharing. */
#define MARK_CROWD "Crowd"

/* Appends a copy of the request in which this key has the given text. A request
 * that is not a map is appended unchanged. */
void mark_put(
    struct buf *out, struct slice request, const char *key, struct slice text);
/* Like mark_put(), but does not read the request's entries, so the request must
 * be exactly one object. An earlier entry with this key stays, but mark_get()
 * returns the last. */
void mark_append(
    struct buf *out, struct slice request, const char *key, struct slice text);
/* Adds the marks that name the HTTP client of `cause` to an encoded request
 * that is made on its behalf. */
void mark_pass_on(struct buf *request, struct slice cause);
/* Like edge_ask_bytes(), but first adds the mark with mark_append(), unless the
 * text is NULL. */
uint64_t mark_ask(struct edge *, enum method, struct slice request,
    const char *key, const char *text, struct duration deadline,
    answer_fn *done, void *arg);
/* Returns the text of a mark, or an empty text if the request lacks it. */
struct slice mark_get(struct slice request, const char *key);
/* Returns whether the request has MARK_WAN. */
bool mark_has_crossed_wan(struct slice request);
/* Removes the reason from the end of an error text, and returns it. The result
 * is empty, or one line that is safe in an HTTP header. */
struct slice mark_take_reason(struct slice *error);
/* Appends a reason, unless it is empty, in the words that a newer Consul puts
 * after "Permission denied". */
void mark_put_lack(struct buf *, struct slice reason);

#endif
