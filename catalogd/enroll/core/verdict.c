/*
 * The decisions of enrollment; see verdict.h.
 *
 * Tests  tests/catalogd/enroll_test.c
 */
#include <assert.h>
#include <sys/param.h>

#include "common/codec/secret.h"
#include "common/hash/blake2b.h"
#include "verdict.h"

#define EXPIRED_KEPT_S (INT64_C(7) * 24 * 3600)
#define LED_FOR_MAX    SECONDS(3600) /* before the leader forgets a client */

struct slice
enroll_digest(struct slice secret, struct arena *arena)
{
	uint8_t *digest = arena_alloc(arena, BLAKE2B_BYTES);

	blake2b(secret, digest);
	return (slice(digest, BLAKE2B_BYTES));
}

static bool
has_digest(struct slice secret, struct slice stored)
{
	uint8_t digest[BLAKE2B_BYTES];

	blake2b(secret, digest);
	return (secret_equal(slice(digest, sizeof(digest)), stored));
}

/* Returns whether a time, and so many seconds after it, lie in the past. */
static bool
has_passed(struct wire_time time, int64_t seconds, struct wall now)
{
	return (time.seconds <= wire_time_of(now).seconds - seconds);
}

static bool
is_enrolled(const struct enroll_facts *f)
{
	return (f->machine != NULL && !f->machine->is_removed);
}

static bool
is_own_secret(struct slice secret, const struct enroll_facts *f)
{
	return (is_enrolled(f) && has_digest(secret, f->machine->digest));
}

/* The role in the token's text is only a hint for people, so the stored one
 * decides. */
static enum enroll_verdict
token_judge(const struct join_request *q, const struct enroll_facts *f)
{
	struct join_token_parts parts;

	if (!join_token_parse(q->join_token, &parts))
		return (ENROLL_BAD_TOKEN);
	if (f->token == NULL || !has_digest(parts.secret, f->token->digest))
		return (ENROLL_WRONG_TOKEN);
	assert(slice_equal_fold(f->token->id, parts.id));
	if (has_passed(f->token->expires, 0, f->now))
		return (ENROLL_EXPIRED_TOKEN);
	if (!slice_equal(f->token->role, q->role))
		return (ENROLL_WRONG_ROLE);
	return (ENROLL_NEW);
}

enum enroll_verdict
enroll_judge_join(const struct join_request *q, const struct enroll_facts *f)
{
	enum enroll_verdict verdict;

	if (!enroll_is_digits(q->secret, MACHINE_SECRET_DIGITS))
		return (ENROLL_BAD_SECRET);
	if (is_own_secret(q->secret, f)) {
		if (!slice_equal(f->machine->role, q->role))
			return (ENROLL_OTHER_ROLE);
		return (f->has_acl_token ? ENROLL_KNOWN : ENROLL_TOKEN_DELETED);
	}
	if ((verdict = token_judge(q, f)) != ENROLL_NEW)
		return (verdict);
	if (!enroll_is_name(q->name))
		return (ENROLL_BAD_NAME);
	if (is_enrolled(f))
		return (ENROLL_NAME_ENROLLED);
	/* The record of a removed server is what keeps it out of Raft. */
	if (f->machine != NULL && !slice_equal(q->role, ENROLL_SERVER))
		return (ENROLL_NAME_OF_SERVER);
	return (f->has_node ? ENROLL_NAME_OF_NODE : ENROLL_NEW);
}

enum enroll_verdict
enroll_judge_certify(struct slice secret, const struct enroll_facts *f)
{
	if (!is_own_secret(secret, f))
		return (ENROLL_NOT_ENROLLED);
	if (!slice_equal(f->machine->role, ENROLL_CLIENT))
		return (ENROLL_IS_SERVER);
	return (f->has_acl_token ? ENROLL_KNOWN : ENROLL_TOKEN_DELETED);
}

const char *
enroll_refusal(enum enroll_verdict verdict)
{
	static const char *const refusals[] = {
#define X(id, words) words,
		ENROLL_VERDICTS(X)
#undef X
	};

	assert(verdict < COUNT_OF(refusals));
	return (refusals[verdict]);
}

/* --- What the leader deletes by age. --- */

enum enroll_upkeep
enroll_judge_absence(const struct enrolled_machine *m, bool is_alive,
    struct wall now, struct duration led_for)
{
	if (m->forget_after.ns <= 0 || m->is_removed)
		return (UPKEEP_NOTHING);
	if (is_alive)
		return (m->absent_since.is_set ? UPKEEP_MARK_PRESENT
					       : UPKEEP_NOTHING);
	if (!m->absent_since.is_set)
		return (UPKEEP_MARK_ABSENT);
	if (led_for.ns >= MIN(m->forget_after.ns, LED_FOR_MAX.ns) &&
	    has_passed(
		m->absent_since, m->forget_after.ns / SECONDS(1).ns + 1, now))
		return (UPKEEP_FORGET);
	return (UPKEEP_NOTHING);
}

bool
enroll_token_is_obsolete(const struct join_token *token, struct wall now)
{
	return (has_passed(token->expires, EXPIRED_KEPT_S, now));
}
