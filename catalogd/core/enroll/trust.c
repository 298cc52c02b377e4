/* The record of trust in the state; see trust.h. */
#include "trust.h"

#include "catalogd/core/acl/acl.h"
#include "catalogd/core/store/index.h"
#include "enrollment.h"

const struct enroll_trust *
trust_of(const struct state *s)
{
	const struct row *row = state_first(s, ORDER_TRUST, SLICE(""));

	return (row != NULL ? row_object(row, TABLE_TRUST) : NULL);
}

struct slice
trust_secret(const struct state *s, const char *use)
{
	const struct enroll_trust *trust = trust_of(s);
	const struct acl_token *token = NULL;

	if (trust != NULL && trust_accessor(trust, use).size > 0)
		token = acl_find(s, ACL_TOKENS, trust_accessor(trust, use));
	return (token != NULL ? token->secret_id : SLICE(""));
}

static void
join_tokens_end(struct state *s, bool spares_clients)
{
	struct row *row = state_first(s, ORDER_JOIN_TOKENS, SLICE("")), *next;

	for (; row != NULL; row = next) {
		next = state_next(s, ORDER_JOIN_TOKENS, SLICE(""), row);
		if (spares_clients &&
		    slice_equal(JOIN_TOKEN_OF(row)->role, ENROLL_CLIENT))
			continue;
		state_remove(s, row);
		index_raise(s, table_index_name(TABLE_JOIN_TOKENS));
	}
}

enum err
trust_apply(struct state *s, const struct enroll_trust *next)
{
	const struct enroll_trust *old = trust_of(s);
	enum trust_step step = trust_step_of(next);

	if (old != NULL && old->serial >= next->serial)
		return (state_refuse(s,
		    ENROLL_INVALID "Serial must be greater than %ju",
		    (uintmax_t)old->serial));
	if (next->former.size > 0 &&
	    (step == TRUST_ANNOUNCE || step == TRUST_RENEW))
		join_tokens_end(s, step == TRUST_ANNOUNCE);
	state_put(s, row_of_plain(TABLE_TRUST, next));
	return (ERR_OK);
}
