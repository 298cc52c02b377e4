/*
 * Tells rules, handlers and views what the caller of a call may do, and words
 * and logs refusals. dispatch.c has found the caller before any of them runs.
 *
 * Without ACLs everything is allowed. With them, a call whose token has not
 * been resolved has no right at all.
 *
 * Errors  a refusal has Consul's words. If the call came from an httpd of ours,
 *         a second line says what was missing (common/ipc/mark.h)
 * Source  docs/consul/acl.md 5
 * Tests   tests/system/acl/judge_test.py, tests/compat/acl_rights.py
 */
#ifndef CATALOGD_ACL_JUDGE_H
#define CATALOGD_ACL_JUDGE_H

#include "catalogd/calls/watch.h"
#include "common/acl/rights.h"
#include "common/ipc/ipc.h"
#include "resolve.h"

/* --- For reads, whose answers last. --- */

/* Returns whether the caller keeps its rights until an ACL table changes or its
 * token expires: they are up to date, and the token is of our state. */
bool judge_lasts(const struct call *);
/* Returns the genpage_time() at which the caller's token expires, or 0. */
uint64_t judge_expiry(const struct call *);
/* Tie the answer to the caller's rights and expiry. Returns false if it must
 * not be cached, because it does not last. */
bool judge_stamp(struct call *, bool with_pass);
/* Returns the thing that fires when the caller's token changes. */
struct thing judge_token_thing(const struct call *);
/* Returns when a waiting call is to be judged again, unless that thing or
 * WATCH_RIGHTS fires before. */
struct instant judge_due(const struct call *);
/* Returns true if the caller certainly still has the same rights. */
bool judge_confirm(struct call *);
/* Returns whether the caller's rights have changed since the call came. */
bool judge_has_changed(const struct call *);

/* --- For rules, handlers and views. --- */

/* Returns whether the caller has this right. For filters; safe in a worker. */
bool judge_allows(
    const struct call *, enum resource, struct slice name, enum access);
/* The same for a right without which the call is refused. The right is noted
 * for judge_deny() and the audit log. */
bool judge_needs(struct call *, enum resource, struct slice name, enum access);
/* The same for a name that the caller has not sent. A refusal tells that name
 * only if the caller may read it. */
bool judge_needs_stored(
    struct call *, enum resource, struct slice name, enum access);
/* Note whether the caller may read the sessions of shared services, which a
 * filter cannot work out without the state. */
void judge_note_shared_sessions(struct call *, bool are_seen);
bool judge_sees_shared_sessions(const struct call *);
/* Set the text of a refusal, if it is not "Permission denied". */
void judge_words(struct call *, const char *format, ...) PRINTF_LIKE(2, 3);
/* Log the refusal of one operation of a transaction, and append its text. */
void judge_deny_part(struct call *, struct buf *why);
/* Refuse the call, and log the right that judge_needs() missed last. */
void judge_deny(struct call *);
/* Returns the caller; NULL without ACLs, or if the rule is ANYONE. */
const struct identity *judge_caller(const struct call *);
/* The same with a reference, which the caller of this releases. */
struct identity *judge_hold_caller(const struct call *);
/* Returns whether the call has passed its rule, or ACLs are off. For asserts.
 */
bool judge_is_authorized(const struct call *);

#endif
