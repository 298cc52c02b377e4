/* Asks which services the replication token may not read; see sight.h. */
#include <sys/param.h>

#include "catalogd/catalogd.h"
#include "catalogd/cluster/dc_role.h"
#include "common/metrics/condition.h"
#include "common/model/errors.h"
#include "sight.h"

#define BATCH_COUNT 256U /* names in one call */

void
sight_init(struct replica *r, const char *resource, size_t room)
{
	struct sight *s = r->round;

	s->resource = resource;
	s->names.items = arena_array(&r->arena, room, sizeof(struct slice));
	s->hidden.items = arena_array(&r->arena, room, sizeof(struct slice));
}

static const char *
resource_of(const struct sight *s, struct slice name)
{
	return (name.size == 0 ? "mesh" : s->resource);
}

/* Returns false if the reply is malformed. */
static bool
reply_take(struct sight *s, struct slice body, struct arena *arena)
{
	size_t count = MIN(s->names.count, BATCH_COUNT);
	struct acl_authorize_response reply;

	if (type_decode_all(
		&acl_authorize_response_type, body, arena, &reply) != ERR_OK ||
	    reply.value.count != count)
		return (false);
	for (size_t i = 0; i < count; i++)
		if (!reply.value.items[i].allow)
			s->hidden.items[s->hidden.count++] = s->names.items[i];
	s->names.items += count;
	s->names.count -= count;
	return (true);
}

static void
on_answer(void *arg, const struct answer *answer)
{
	struct replica *r = arg;
	struct sight *s = r->round;
	struct slice why = SLICE("");

	if (answer->err != ERR_OK &&
	    error_kind(answer->text) == ERROR_ACLS_DISABLED)
		s->names.count = 0;
	else if (answer->err != ERR_OK)
		why = answer->text;
	else if (!reply_take(s, answer->body, &r->call_arena))
		why = SLICE("malformed reply");
	if (why.size > 0)
		replica_fail(r, "retrieve remote", why);
	else
		r->kind->step(r, why);
}

bool
sight_settle(struct replica *r)
{
	const struct sight *s = r->round;
	struct acl_authorize_request q = {
		.datacenter = dc_role_primary(r->owner),
		.options.token = buf_slice(&r->token),
		.requests.count = MIN(s->names.count, BATCH_COUNT),
	};

	if (s->names.count == 0 || acl_mode(r->owner) == ACL_MODE_OFF)
		return (true);
	q.requests.items =
	    arena_array(&r->arena, q.requests.count, sizeof(*q.requests.items));
	for (size_t i = 0; i < q.requests.count; i++)
		q.requests.items[i] = (struct acl_authorization){
			slice_of_text(resource_of(s, s->names.items[i])),
			s->names.items[i], SLICE("read")
		};
	replica_ask(r, METHOD_ACL_Authorize, &q, on_answer);
	return (false);
}

void
sight_finish(struct replica *r)
{
	const struct sight *s = r->round;
	struct slice why = SLICE("no replication token is set");

	if (s->omitted.size == 0)
		condition_clear_part(FAULT_REPLICATION_OMITS, r->kind->plural);
	else
		condition_raise_part(FAULT_REPLICATION_OMITS, r->kind->plural,
		    "%.*s", SLICE_ARGS(s->omitted));
	if (s->keyless.size > 0) {
		replica_fail(r, "retrieve remote",
		    arena_printf(&r->arena,
			"the replication token lacks mesh:write, so "
			"inline-certificate/%.*s and its key are not "
			"replicated",
			SLICE_ARGS(s->keyless)));
		return;
	}
	if (s->kept_count == 0) {
		replica_succeed(r);
		return;
	}
	if (r->token.size > 0)
		why = arena_printf(&r->arena,
		    "the replication token lacks %s:read%s%.*s",
		    resource_of(s, s->hidden.items[0]),
		    s->hidden.items[0].size > 0 ? " on " : "",
		    SLICE_ARGS(s->hidden.items[0]));
	replica_fail(r, "retrieve remote",
	    arena_printf(&r->arena,
		"%.*s; as a result, %zu of the replicated entries can no "
		"longer be updated",
		SLICE_ARGS(why), s->kept_count));
}
