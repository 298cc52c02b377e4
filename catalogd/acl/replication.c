/* Copies ACL objects from the primary datacenter; see replication.h. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "agent_tokens.h"
#include "catalogd/catalogd.h"
#include "catalogd/core/acl.h"
#include "catalogd/remote.h"
#include "common/base/xmalloc.h"
#include "common/data/fsm_kinds.h"
#include "common/data/log.h"
#include "common/data/secret.h"
#include "place.h"

#define LOG_NAME    "agent.server.replication.acl"
#define WAIT	    SECONDS(300) /* of a blocking list */
#define DEADLINE    SECONDS(360)
#define BATCH_COUNT 128		 /* objects in a call or an entry */
#define BATCH_BYTES (256U << 10) /* after which an entry gets no more */
#define RETRY_S_MAX 16.0
/* Between rounds. Long lists are costly for the primary, so they get more. */
#define PAUSE_S	     0.1
#define PAUSE_LONG_S 1.0
#define LONG_COUNT   1000

static const char *const plurals[] = {
	[ACL_TOKENS] = "tokens",
	[ACL_POLICIES] = "policies",
	[ACL_ROLES] = "roles",
};

/* The copying of one kind. */
struct replica {
	struct catalogd *owner; /* lent */
	enum acl_kind kind;
	uint64_t index; /* of the primary, up to which all is copied */
	double retry_s; /* the last pause after an error; 0 after a success */
	ev_timer pause;
	struct remote remote;
	bool is_busy;	 /* a job or a proposal points here */
	bool is_stopped; /* to be freed when it is no longer busy */
	/* The current round. */
	struct arena arena;
	struct buf reply; /* the encoded list */
	struct acl_found list;
	enum err list_err;
	struct job job;
	struct state state;	   /* the copy that the job reads */
	struct slice_list gone;	   /* IDs still to be deleted */
	struct slice_list changed; /* IDs still to be read */
	bool is_partial;	   /* another round must follow */
	struct arena batch_arena;
	struct acl_objects batch; /* read, and still to be written */
};

static void step(struct replica *);

static void
round_clear(struct replica *r)
{
	arena_deinit(&r->arena);
	arena_wipe(&r->batch_arena);
	buf_deinit(&r->reply);
	r->gone.count = r->changed.count = r->batch.count = 0;
	r->is_partial = false;
}

static void
replica_stop(struct replica *r)
{
	r->is_stopped = true;
	if (r->is_busy)
		return;
	ev_timer_stop(r->owner->daemon->loop, &r->pause);
	remote_cancel(&r->remote);
	round_clear(r);
	free(r);
}

/* --- The end of a round. --- */

static void
round_end(struct replica *r, struct wire_time *noted, double pause_s)
{
	*noted = wire_time_of((struct wall){ .seconds = wall_now().seconds });
	round_clear(r);
	ev_timer_set(&r->pause, pause_s, 0);
	ev_timer_start(r->owner->daemon->loop, &r->pause);
}

static void
round_fail(struct replica *r, const char *action, struct slice why)
{
	log_warn(LOG_NAME, "ACL replication error (will retry if still leader)",
	    "error=\"failed to %s ACL %s: %.*s\"", action, plurals[r->kind],
	    SLICE_ARGS(why));
	if (r->retry_s < RETRY_S_MAX)
		r->retry_s = r->retry_s > 0 ? 2 * r->retry_s : 1;
	round_end(r, &r->owner->replication.last_error, r->retry_s);
}

static void
round_succeed(struct replica *r)
{
	r->index = r->is_partial ? 0 : r->list.meta.index;
	r->retry_s = 0;
	log_debug(LOG_NAME, "ACL replication completed through remote index",
	    "type=%s index=%" PRIu64, plurals[r->kind], r->index);
	round_end(r, &r->owner->replication.last_success,
	    r->list.objects.count < LONG_COUNT ? PAUSE_S : PAUSE_LONG_S);
}

/* A job or a proposal has ended, with an error unless `why` is empty. */
static void
resume(struct replica *r, const char *action, struct slice why)
{
	r->is_busy = false;
	if (r->is_stopped)
		replica_stop(r);
	else if (why.size > 0)
		round_fail(r, action, why);
	else
		step(r);
}

/* --- Writing. --- */

static void
on_written(struct catalogd *c, struct slice arg, const struct buf *why)
{
	void *r;

	(void)c;
	memcpy(&r, arg.data, sizeof(r));
	resume(r, "update local", why != NULL ? buf_slice(why) : SLICE(""));
}

static void
entry_write(struct replica *r, uint8_t type, const struct acl_batch *batch)
{
	void *arg = r;

	r->is_busy = true;
	propose(r->owner, type, fsm_kind_of(type).entry, batch, on_written,
	    slice(&arg, sizeof(arg)));
}

/* If two objects have swapped their names, neither could be written first. So
 * one whose name is taken goes by its ID until the next round. */
static void
name_yield(struct replica *r, struct slice id, struct slice *name)
{
	const void *holder = acl_find_named(r->owner->state, r->kind, *name);

	if (holder == NULL || slice_equal_fold(*acl_id_of(r->kind, holder), id))
		return;
	*name = id;
	r->is_partial = true;
}

static void
objects_write(struct replica *r)
{
	struct acl_batch entry = { .objects.items = r->batch.items,
		.allow_missing_links = true,
		.from_replication = true };
	const struct type *type = acl_kinds[r->kind].type;
	struct buf encoded = { 0 };

	for (; r->batch.count > 0 && encoded.size < BATCH_BYTES;
	     r->batch.count--) {
		struct acl_policy *policy = r->batch.items;
		struct acl_role *role = r->batch.items;

		if (r->kind == ACL_POLICIES)
			name_yield(r, policy->id, &policy->name);
		else if (r->kind == ACL_ROLES)
			name_yield(r, role->id, &role->name);
		type_encode(type, r->batch.items, &encoded);
		r->batch.items = (char *)r->batch.items + type->size;
		entry.objects.count++;
	}
	secret_wipe(&encoded);
	entry_write(r, acl_kinds[r->kind].set_entry, &entry);
}

/* --- Reading. --- */

static void
ask(struct replica *r, enum method method, struct acl_query *query,
    answer_fn *done)
{
	arena_wipe(&r->batch_arena);
	query->datacenter =
	    arena_copy(&r->batch_arena, place_primary(r->owner));
	query->options.token = agent_token(r->owner, AGENT_TOKEN_REPLICATION);
	r->remote = (struct remote){ .owner = r->owner,
		.arena = &r->batch_arena,
		.deadline = instant_add(instant_now(), DEADLINE),
		.datacenter = query->datacenter,
		.method = method,
		.done = done,
		.arg = r };
	remote_ask(&r->remote, query);
}

static void
on_objects(void *arg, const struct answer *answer)
{
	struct replica *r = arg;
	struct acl_found found;

	if (answer->err != ERR_OK)
		round_fail(r, "retrieve remote", answer->text);
	else if (type_decode_all(method_rows[r->remote.method].reply,
		     arena_copy(&r->batch_arena, answer->body), &r->batch_arena,
		     &found) != ERR_OK)
		round_fail(r, "retrieve remote", SLICE("malformed reply"));
	else if (found.redacted)
		round_fail(r, "retrieve remote",
		    SLICE("failed to retrieve unredacted tokens - replication "
			  "token in use does not grant acl:write"));
	else {
		r->batch = found.objects;
		step(r);
	}
}

/* Remove a batch from the front of a list. */
static struct slice_list
ids_take(struct slice_list *ids)
{
	struct slice_list taken = { ids->items,
		ids->count < BATCH_COUNT ? ids->count : BATCH_COUNT };

	ids->items += taken.count;
	ids->count -= taken.count;
	return (taken);
}

static void
step(struct replica *r)
{
	if (r->gone.count > 0)
		entry_write(r, acl_kinds[r->kind].delete_entry,
		    &(struct acl_batch){ .ids = ids_take(&r->gone) });
	else if (r->batch.count > 0)
		objects_write(r);
	else if (r->changed.count > 0)
		ask(r, acl_methods[r->kind].batch_read,
		    &(struct acl_query){ .ids = ids_take(&r->changed) },
		    on_objects);
	else
		round_succeed(r);
}

/* --- Comparing, in a worker. --- */

/* A token may have been made anew under its old accessor, with another secret.
 */
static bool
is_replaced(const struct acl_token *ours, const struct acl_token *theirs)
{
	return (ours->create_time.seconds != theirs->create_time.seconds ||
		ours->create_time.ns != theirs->create_time.ns);
}

static bool
is_local(enum acl_kind kind, const union acl_object *object)
{
	return (kind == ACL_TOKENS && object->token.local);
}

/* The hash does not tell where one field ends and the next begins, so the
 * primary's index counts as well. */
static bool
is_outdated(const struct replica *r, const union acl_object *ours,
    const union acl_object *theirs)
{
	if (r->index > 0 &&
	    acl_indexes_of(r->kind, theirs)->modify_index > r->index)
		return (true);
	if (r->kind == ACL_TOKENS)
		return (!slice_equal(ours->token.hash, theirs->token.hash));
	if (r->kind == ACL_ROLES)
		return (!slice_equal(ours->role.hash, theirs->role.hash) ||
			!slice_equal(ours->role.name, theirs->role.name));
	return (!slice_equal(ours->policy.hash, theirs->policy.hash) ||
		!slice_equal(ours->policy.name, theirs->policy.name));
}

/* Fill r->changed. Returns the IDs of those objects of ours that stay. */
static struct slice_list
changed_find(struct replica *r)
{
	size_t count = r->list.objects.count;
	struct slice_list kept = { .items = arena_array(&r->arena, count,
				       sizeof(struct slice)) };
	bool needs_anonymous = false;

	r->changed.items = arena_array(&r->arena, count, sizeof(struct slice));
	for (size_t i = 0; i < count; i++) {
		const void *theirs = acl_object_at(r->kind, r->list.objects, i);
		struct slice id = *acl_id_of(r->kind, theirs);
		const void *ours = acl_find(&r->state, r->kind, id);
		bool is_anonymous = slice_is(id, ACL_ANONYMOUS_ID);

		/* A legacy token is copied once it has got its accessor. */
		if (id.size == 0 || (ours != NULL && is_local(r->kind, ours)))
			continue;
		if (ours != NULL && (r->kind != ACL_TOKENS || is_anonymous ||
					!is_replaced(ours, theirs))) {
			kept.items[kept.count++] = *acl_id_of(r->kind, ours);
			if (!is_outdated(r, ours, theirs))
				continue;
		}
		if (is_anonymous)
			needs_anonymous = true;
		else
			r->changed.items[r->changed.count++] = id;
	}
	/* This one comes last, as place_has_tokens() goes by it. */
	if (needs_anonymous)
		r->changed.items[r->changed.count++] = SLICE(ACL_ANONYMOUS_ID);
	return (kept);
}

static int
id_compare(const void *a, const void *b)
{
	return (
	    slice_compare(*(const struct slice *)a, *(const struct slice *)b));
}

static void
gone_find(struct replica *r, struct slice_list kept)
{
	size_t count = state_count(&r->state, TABLE_ACL_TOKENS + r->kind);
	const struct row *row;

	slices_sort(kept.items, kept.count);
	r->gone.items = arena_array(&r->arena, count, sizeof(struct slice));
	ACL_EACH(&r->state, r->kind, row) {
		const struct slice *id = acl_id_of(r->kind, ACL_OF(row));

		if (id->size > 0 && !is_local(r->kind, ACL_OF(row)) &&
		    bsearch(id, kept.items, kept.count, sizeof(*id),
			id_compare) == NULL)
			r->gone.items[r->gone.count++] =
			    arena_copy(&r->arena, *id);
	}
}

static void
compare(void *arg)
{
	struct replica *r = arg;

	r->list_err = type_decode_all(method_rows[r->remote.method].reply,
	    buf_slice(&r->reply), &r->arena, &r->list);
	if (r->list_err == ERR_OK)
		gone_find(r, changed_find(r));
}

static void
on_compared(void *arg)
{
	struct replica *r = arg;

	trash_add_rows(&r->owner->trash, &r->state);
	state_deinit(&r->state);
	resume(r, "retrieve remote",
	    r->list_err == ERR_OK ? SLICE("") : SLICE("malformed reply"));
}

/* --- The start of a round. --- */

static void
on_list(void *arg, const struct answer *answer)
{
	struct replica *r = arg;

	if (answer->err != ERR_OK) {
		round_fail(r, "retrieve remote", answer->text);
		return;
	}
	r->reply = answer_take(answer);
	r->job = (struct job){ .run = compare, .done = on_compared, .arg = r };
	r->is_busy = true;
	state_init_copy(&r->state, r->owner->state);
	worker_add(r->owner->daemon->workers[WORKER_LONG], &r->job);
}

/* After an error the list must not block, since the primary may have been
 * restored to an earlier index. */
static void
on_pause(struct ev_loop *loop, ev_timer *w, int events)
{
	struct replica *r = w->data;
	struct acl_query query = { .include_global = true,
		.options.min_query_index = r->retry_s > 0 ? 0 : r->index,
		.options.max_query_time = WAIT };

	(void)loop;
	(void)events;
	ask(r, acl_methods[r->kind].list, &query, on_list);
}

static void
replica_start(struct catalogd *c, enum acl_kind kind)
{
	struct replica *r = xcalloc(1, sizeof(*r));

	r->owner = r->remote.owner = c;
	r->kind = kind;
	ev_timer_init(&r->pause, on_pause, 0, 0);
	r->pause.data = r;
	ev_timer_start(c->daemon->loop, &r->pause);
	c->replication.replicas[kind] = r;
	log_info(LOG_NAME, "started ACL replication", "type=%s", plurals[kind]);
}

static bool
is_enabled(const struct catalogd *c)
{
	return (c->leader.is_leading && acl_mode(c) == ACL_MODE_ON &&
		!place_is_primary(c));
}

void
replication_reset(struct catalogd *c)
{
	for (enum acl_kind kind = 0; kind < ACL_KIND_COUNT; kind++) {
		if (c->replication.replicas[kind] != NULL)
			replica_stop(c->replication.replicas[kind]);
		c->replication.replicas[kind] = NULL;
	}
	if (!is_enabled(c) || agent_token(c, AGENT_TOKEN_REPLICATION).size == 0)
		return;
	replica_start(c, ACL_POLICIES);
	replica_start(c, ACL_ROLES);
	if (c->daemon->config->keys.acl.enable_token_replication)
		replica_start(c, ACL_TOKENS);
}

/* --- The status. --- */

static uint64_t
index_of(const struct catalogd *c, enum acl_kind kind)
{
	const struct replica *r = c->replication.replicas[kind];

	return (r != NULL ? r->index : 0);
}

void
on_acl_replication_status(
    struct daemon *d, struct call *call, const void *request)
{
	const struct catalogd *c = catalogd_of(d);
	struct acl_replication_status status = {
		.replicated_index = index_of(c, ACL_POLICIES),
		.replicated_role_index = index_of(c, ACL_ROLES),
		.replicated_token_index = index_of(c, ACL_TOKENS),
		.last_success = c->replication.last_success,
		.last_error = c->replication.last_error,
	};

	(void)request;
	if (is_enabled(c)) {
		status.enabled = status.running = true;
		status.source_datacenter = place_primary(c);
		status.replication_type =
		    d->config->keys.acl.enable_token_replication
			? SLICE("tokens")
			: SLICE("policies");
	}
	call_answer(call, &acl_replication_status_type, &status);
}
