/*
 * An identity: a token without its secret, and its compiled rights.
 *
 * Ownership  counted references; nothing points into the state
 * Threads    a worker may read an identity that the event loop holds
 * Source     docs/consul/acl.md 4.3
 */
#ifndef CATALOGD_ACL_IDENTITY_H
#define CATALOGD_ACL_IDENTITY_H

#include "common/acl/rights.h"
#include "common/model/acl_types.h"

struct catalogd;
struct shared;

struct identity {
	struct slice accessor;
	struct acl_token token; /* all zero if there is none */
	struct rights *rights;	/* a reference */
	bool is_of_state;	/* our own state has the token */
	bool names_datacenters; /* its rights may differ elsewhere */
	uint64_t digest;	/* of the rights; the same on all servers */
	uint64_t edit_index; /* the rights have not changed after this entry */
	/* private to identity.c */
	unsigned references;
	struct shared *shared;
	struct arena arena;
};

/* Finds the objects that a token is linked to. Links that give NULL are
 * skipped, as those to deleted objects are. */
struct links {
	const struct acl_policy *(*policy)(void *arg, struct slice id);
	const struct acl_role *(*role)(void *arg, struct slice id);
	void *arg;
};

/* Returns the identity of a token in this datacenter, or NULL if one of its
 * policies does not compile. */
struct identity *identity_new(struct catalogd *, const struct acl_token *,
    const struct links *, struct buf *why);
/* Returns what default_policy says. */
enum rights_default identity_default(const struct catalogd *);
/* Returns an identity without a token behind it. Takes the reference. */
struct identity *identity_of_rights(struct slice accessor, struct rights *);
struct identity *identity_hold(struct identity *);
void identity_release(struct identity *); /* NULL is fine */
/* Returns how many identities have these very rights. */
size_t identity_sharer_count(const struct identity *);
/* Returns when the token expires, or INSTANT_NEVER. */
struct instant identity_expiry(const struct identity *);
/* Returns false if no identity that was made since the last resolve_forget()
 * links to a missing policy or role with this id. */
bool identity_may_have_missed(const struct catalogd *, struct slice id);

#endif
