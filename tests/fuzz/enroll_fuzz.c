/*
 * Any bytes as a call of a stranger to a cluster that has one join token for
 * clients, and one enrolled client. Only their secrets admit a caller, and only
 * as a client.
 *
 * Links    catalogd/enroll/core/verdict.c
 */
#include <assert.h>

#include "catalogd/enroll/core/verdict.h"
#include "common/codec/x509.h"

#define ID     "0123456789ab"
#define SECRET "00112233445566778899aabbccddeeff00112233"
#define OWN    "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
join_check(const struct join_request *q, struct enroll_facts facts)
{
	struct join_token_parts parts;
	enum enroll_verdict verdict;

	if (!join_token_parse(q->join_token, &parts) || !slice_is(parts.id, ID))
		facts.token = NULL;
	if (!slice_is(q->name, "web"))
		facts.machine = NULL;
	verdict = enroll_judge_join(q, &facts);
	if (*enroll_refusal(verdict) != '\0')
		return;
	assert(slice_is(q->role, "client"));
	if (verdict == ENROLL_KNOWN) {
		assert(facts.machine != NULL && slice_is(q->secret, OWN));
		return;
	}
	assert(facts.machine == NULL && x509_is_printable(q->name));
	assert(slice_find(q->name, '.', 0) == SIZE_MAX);
	assert(slice_ends_with(q->join_token, SLICE("." ID "." SECRET)));
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct arena arena = { 0 };
	const struct join_token token = { .id = SLICE(ID),
		.role = ENROLL_CLIENT,
		.expires = wire_time_of((struct wall){ .seconds = 1 }),
		.digest = enroll_digest(SLICE(SECRET), &arena) };
	const struct enrolled_machine machine = { .role = ENROLL_CLIENT,
		.digest = enroll_digest(SLICE(OWN), &arena) };
	const struct enroll_facts facts = { &token, &machine, true };
	struct slice bytes = slice(data, size);
	struct certify_request certify;
	struct join_request join;

	if (type_decode_all(&join_request_type, bytes, &arena, &join) == ERR_OK)
		join_check(&join, facts);
	if (type_decode_all(&certify_request_type, bytes, &arena, &certify) ==
	    ERR_OK) {
		assert((enroll_judge_certify(certify.secret, &facts) ==
			   ENROLL_KNOWN) == slice_is(certify.secret, OWN));
		assert(x509_public_key(certify.point, SLICE(""), &arena).size <
		       2 * certify.point.size + 1);
	}
	arena_deinit(&arena);
	return (0);
}
