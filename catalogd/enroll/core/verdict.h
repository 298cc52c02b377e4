/*
 * Decides who may enroll, who gets a certificate, and when a machine is
 * forgotten. The caller gathers the facts, and acts on the verdict.
 *
 * Secrets  no text of a verdict repeats a part of the request, and a caller
 *          without a right secret learns nothing about names
 * Source   proconsul-enrollment(7)
 * Tests    tests/catalogd/enroll_test.c, tests/fuzz/enroll_fuzz.c
 */
#ifndef CATALOGD_ENROLL_VERDICT_H
#define CATALOGD_ENROLL_VERDICT_H

#include "common/model/enroll_types.h"

/* clang-format off */
#define ENROLL_VERDICTS(X) \
	X(NEW,   "")  /* record the machine */ \
	X(KNOWN, "")  /* it is recorded, and has shown its secret */ \
	X(RETAKEN,    "") /* record it under the name that its agent has */ \
	X(REPLACING,  "") /* record it, and delete the dead client of that name */ \
	X(FEDERATED,  "") /* admit a datacenter, and bind the token to its machine */ \
	X(REPEATED,   "") /* admit that machine and datacenter again */ \
	X(UNDECIDED,     "the leader cannot tell yet whether the client with this name is dead") /* not final */ \
	X(NEEDS_UPGRADE, "taking a name that is in use needs proconsul 19.1.0 or later on all servers") \
	X(BAD_SECRET,    "the machine's secret must have 64 hexadecimal digits") \
	X(BAD_TOKEN,     "the join token is malformed; it has the form ROLE.ID.SECRET") \
	X(WRONG_TOKEN,   "the join token is wrong, was revoked, or belongs to another cluster") \
	X(EXPIRED_TOKEN, "the join token has expired") \
	X(WRONG_ROLE,    "the join token is for another role") \
	X(USED_TOKEN,    "another machine has used this join token, or this one before its files were deleted; each first server of a datacenter needs a new line") \
	X(OTHER_DATACENTER, "this machine has used this join token for another datacenter; give the same -new-dc as then, or use a new line") \
	X(BAD_NAME,      "a name must have 1 to 63 lowercase letters, digits, hyphens and underscores, and begin and end with a letter or digit") \
	X(NAME_ENROLLED, "another machine has enrolled under this name") \
	X(NAME_OF_NODE,  "a node with this name exists") \
	X(NAME_OF_SERVER, "this name belongs to a server that was removed, and only a server may take it") \
	X(NAME_OF_PRIMARY, "this is the name of the primary datacenter; give the new one another") \
	X(NAME_OF_DATACENTER, "a datacenter with this name has a live server; make a server's line there, or give the new datacenter another name") \
	X(NO_WAN,        "the leader of the primary datacenter has no WAN gossip; set its ports.serf_wan") \
	X(OTHER_ROLE,    "this machine has enrolled in another role") \
	X(NOT_ENROLLED,  "this machine is not enrolled: it was removed, or the data was restored from before it enrolled") \
	X(REMOVED,       "this machine is not enrolled: an operator has removed it from the cluster") \
	X(TOKEN_DELETED, "the ACL token of this machine was deleted") \
	X(IS_SERVER,     "a server signs its own certificate")

enum enroll_verdict {
#define X(id, words) ENROLL_##id,
	ENROLL_VERDICTS(X)
#undef X
};
/* clang-format on */

/* A member of the gossip pool, or a node of the catalog. */
struct enroll_bearer {
	struct slice id, address; /* both empty if there is none */
	bool is_server;
};

enum enroll_liveness {
	LIVENESS_ALIVE,	    /* the member is alive or leaving */
	LIVENESS_DEAD,	    /* it has failed or left */
	LIVENESS_UNKNOWN,   /* a settled list of members lacks it */
	LIVENESS_UNSETTLED, /* a young list does */
};

/* What a server knows under the name and the join token's ID of a request. */
struct enroll_facts {
	const struct join_token *token;		/* or NULL */
	const struct enrolled_machine *machine; /* or NULL */
	bool has_acl_token;			/* the machine's exists */
	bool has_node; /* in the catalog, or a member that has not left */
	struct wall now;
	struct slice caller; /* its address */
	struct enroll_bearer member, node;
	enum enroll_liveness liveness;
	int64_t restored_s; /* when new servers got this state; or 0 */
	bool
	    has_laggards; /* some server could not apply the taking of a name */
	/* For the name of a datacenter: */
	bool is_primary;
	bool has_other_server; /* alive, and not at the caller's address */
	bool lacks_wan;	       /* this server does */
};

/* Returns the digest under which a secret is stored. */
struct slice enroll_digest(struct slice secret, struct arena *);

enum enroll_verdict enroll_judge_join(
    const struct join_request *, const struct enroll_facts *);
/* Returns ENROLL_KNOWN if the holder of a secret gets a client's certificate.
 */
enum enroll_verdict enroll_judge_certify(
    struct slice secret, const struct enroll_facts *);
/* Returns whether a request has the secret and the role of the join token,
 * which may have expired. */
bool enroll_may_renew(
    const struct join_token_request *, const struct enroll_facts *);
/* Returns why a request is refused, or "" if it is not. */
const char *enroll_refusal(enum enroll_verdict);

/* --- What the leader deletes by age. --- */

enum enroll_upkeep {
	UPKEEP_NOTHING,
	UPKEEP_MARK_ABSENT,
	UPKEEP_MARK_PRESENT,
	UPKEEP_FORGET,
};

/* The record of a removed client is forgotten too, within a week. */
enum enroll_upkeep enroll_judge_absence(const struct enrolled_machine *,
    bool is_alive, struct wall now, struct duration led_for);
/* An expired token stays for a week, so that its users learn why it fails. */
bool enroll_token_is_obsolete(const struct join_token *, struct wall now);

#endif
