/*
 * Logs verdicts: a warning for each refusal and, with acl.audit_log, a line of
 * JSON for each refusal and for each right that a change was allowed by.
 *
 * Secrets  a caller is named by its accessor and its token's name
 */
#ifndef CATALOGD_ACL_AUDIT_H
#define CATALOGD_ACL_AUDIT_H

#include "common/acl/rules.h"
#include "common/ipc/ipc.h"

struct acl_token;
struct catalogd;

struct right {
	enum resource resource;
	struct slice name;
	enum access access;  /* ACCESS_NONE if no right was asked for */
	bool is_name_hidden; /* from the caller, not from the log */
};

/* Returns the address of the HTTP client, or else the last hop of the call. */
struct slice audit_origin(const struct call *);
/* Returns whether the call gets lines if it is allowed to change something. */
bool audit_is_wanted(const struct catalogd *, const struct call *);
void audit_allowed(const struct call *, const struct right *);
void audit_attempted(const struct call *); /* a write that needs no right */
/* Name the object that a call writes or deletes, if lines are wanted. */
void audit_object(
    const struct catalogd *, const struct call *, struct slice id);
/* The same for a token that is written. A login has no caller, so its line has
 * the name of the new token. */
void audit_token(
    const struct catalogd *, const struct call *, const struct acl_token *);
void audit_denied(
    const struct catalogd *, const struct call *, const struct right *);
/* Append `token 7ab1... lacks service:write on "web"`. */
void audit_put_reason(struct buf *, const struct call *, const struct right *);

#endif
