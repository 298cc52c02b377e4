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
	X(BAD_SECRET,    "the machine's secret must have 64 hexadecimal digits") \
	X(BAD_TOKEN,     "the join token is malformed; it has the form ROLE.ID.SECRET") \
	X(WRONG_TOKEN,   "the join token is wrong, was revoked, or belongs to another cluster") \
	X(EXPIRED_TOKEN, "the join token has expired") \
	X(WRONG_ROLE,    "the join token is for another role") \
	X(BAD_NAME,      "a name must have 1 to 63 lowercase letters, digits, hyphens and underscores, and begin and end with a letter or digit") \
	X(NAME_ENROLLED, "another machine has enrolled under this name") \
	X(NAME_OF_NODE,  "a node with this name exists") \
	X(NAME_OF_SERVER, "this name belongs to a server that was removed, and only a server may take it") \
	X(OTHER_ROLE,    "this machine has enrolled in another role") \
	X(NOT_ENROLLED,  "this machine is not enrolled: it was removed, or the data was restored from before it enrolled") \
	X(TOKEN_DELETED, "the ACL token of this machine was deleted") \
	X(IS_SERVER,     "a server signs its own certificate")

enum enroll_verdict {
#define X(id, words) ENROLL_##id,
	ENROLL_VERDICTS(X)
#undef X
};
/* clang-format on */

/* What the state has under the name and the join token's ID of a request. */
struct enroll_facts {
	const struct join_token *token;		/* or NULL */
	const struct enrolled_machine *machine; /* or NULL */
	bool has_acl_token;			/* the machine's exists */
	bool has_node; /* in the catalog, or a member that has not left */
	struct wall now;
};

/* Returns the digest under which a secret is stored. */
struct slice enroll_digest(struct slice secret, struct arena *);

enum enroll_verdict enroll_judge_join(
    const struct join_request *, const struct enroll_facts *);
/* Returns ENROLL_KNOWN if the holder of a secret gets a client's certificate.
 */
enum enroll_verdict enroll_judge_certify(
    struct slice secret, const struct enroll_facts *);
/* Returns why a request is refused, or "" if it is not. */
const char *enroll_refusal(enum enroll_verdict);

/* --- What the leader deletes by age. --- */

enum enroll_upkeep {
	UPKEEP_NOTHING,
	UPKEEP_MARK_ABSENT,
	UPKEEP_MARK_PRESENT,
	UPKEEP_FORGET,
};

enum enroll_upkeep enroll_judge_absence(const struct enrolled_machine *,
    bool is_alive, struct wall now, struct duration led_for);
/* An expired token stays for a week, so that its users learn why it fails. */
bool enroll_token_is_obsolete(const struct join_token *, struct wall now);

#endif
