/* Counts the services that are down; see services.h. */
#include <assert.h>
#include <stdlib.h>

#include "catalogd/access/identity.h"
#include "catalogd/catalogd.h"
#include "catalogd/cluster/peer.h"
#include "catalogd/core/catalog/service.h"
#include "catalogd/core/store/derived.h"
#include "catalogd/core/store/index.h"
#include "common/base/xmalloc.h"
#include "common/codec/type_load.h"
#include "flaps.h"
#include "mistakes.h"
#include "mesh.h"
#include "services.h"

#define DEADLINE	 SECONDS(2)
#define METRICS_DEADLINE SECONDS(60)
#define LOOP_ROWS_MAX	 512 /* rows to read; more go to the worker */

struct counting {
	struct catalogd *owner;	 /* lent */
	struct identity *reader; /* a reference, or NULL */
	services_fn *done;	 /* NULL once it has been called */
	void *arg;
	struct status_services result;
	size_t names_max;
	bool wants_only_down;
	struct slice names[SERVICES_NAMED_MAX]; /* lent by the rows */
	bool has_entries; /* then their warnings are wanted too */
	struct mesh_question mesh;
	struct status_fault warnings[MISTAKES_TOLD_MAX + FLAPS_NAMED_MAX];
	size_t warning_count; /* of those, which are not of the mesh */
	struct wall now;
	struct arena arena; /* for all warnings */
	struct state state; /* the copy that the job reads */
	struct job job;
	struct instant until;
	bool is_late; /* the job has not counted */
	ev_timer deadline;
};

/* --- Counting. --- */

static bool
sees(const struct counting *n, enum resource resource, struct slice name)
{
	return (n->reader == NULL ||
		rights_allow(n->reader->rights, resource, name, ACCESS_READ));
}

static bool
has_critical(const struct state *state, struct slice prefix)
{
	struct row *row;

	STATE_EACH(state, ORDER_CHECKS_BY_SERVICE, prefix, row)
		if (slice_is(CHECK_OF(row)->status, "critical"))
			return (true);
	return (false);
}

static bool
is_proxy(const struct service_row *one)
{
	return (slice_is(one->kind, "connect-proxy"));
}

/* Returns whether the instance is a proxy beside an instance of its service. */
static bool
is_sidecar(const struct counting *n, const struct state *state,
    const struct service_row *one, struct arena *a)
{
	struct node_service whole;
	struct slice name;

	if (!is_proxy(one))
		return (false);
	service_to_node_service(one, a, &whole);
	name = whole.proxy.destination_service_name;
	return (!slice_equal_fold(name, one->name) &&
		sees(n, RESOURCE_SERVICE, name) &&
		state_first(state, ORDER_SERVICES_BY_NAME,
		    KEY(a, name, one->node)) != NULL);
}

static bool
has_critical_sidecar(const struct counting *n, const struct state *state,
    const struct service_row *one, struct arena *a)
{
	struct slice prefix = KEY(a, one->name, one->node), id;
	struct node_service whole;
	struct row *row;

	STATE_EACH(state, ORDER_SERVICES_IN_MESH, prefix, row) {
		if (!is_proxy(SERVICE_OF(row)) ||
		    !sees(n, RESOURCE_SERVICE, SERVICE_OF(row)->name) ||
		    !has_critical(state, row->keys[0]))
			continue;
		service_to_node_service(SERVICE_OF(row), a, &whole);
		id = whole.proxy.destination_service_id;
		if (id.size == 0 || slice_equal_fold(id, one->id))
			return (true);
	}
	return (false);
}

static bool
is_up(const struct counting *n, const struct state *state,
    const struct row *instance, struct arena *a)
{
	const struct service_row *one = SERVICE_OF(instance);

	return (!has_critical(state, instance->keys[0]) &&
		!has_critical(state, KEY(a, one->node, SLICE(""))) &&
		!has_critical_sidecar(n, state, one, a));
}

static void
service_add(struct counting *n, struct slice name, bool has_one_up)
{
	n->result.count += !n->wants_only_down;
	if (has_one_up)
		return;
	n->result.down++;
	if (n->result.names.count < n->names_max)
		n->names[n->result.names.count++] = name;
}

/* Count the service with this KEY(). One instance that is up decides. */
static void
service_judge(struct counting *n, const struct state *state, struct slice key,
    struct arena *a)
{
	const struct service_row *first = NULL;
	bool has_one_up = false;
	struct row *row;

	STATE_EACH(state, ORDER_SERVICES_BY_NAME, key, row) {
		const struct service_row *one = SERVICE_OF(row);

		arena_reset(a);
		if (!sees(n, RESOURCE_SERVICE, one->name) ||
		    !sees(n, RESOURCE_NODE, one->node) ||
		    is_sidecar(n, state, one, a))
			continue;
		if (first == NULL)
			first = one;
		if ((has_one_up = is_up(n, state, row, a)))
			break;
	}
	if (first != NULL)
		service_add(n, first->name, has_one_up);
}

/* Append the first name of a key to an array of slices, as a key of its own. */
static void
name_add(struct buf *keys, struct slice key)
{
	if (key.size == 0)
		return;
	key = slice_head(key, slice_find(key, '\0', 0) + 1);
	buf_put(keys, &key, sizeof(key));
}

static void
all_list(const struct state *state, struct buf *keys)
{
	struct row *row;

	STATE_EACH(state, ORDER_SERVICE_NAMES, SLICE(""), row)
		name_add(keys, row->keys[0]);
}

/* List the services that a critical check concerns, also through a sidecar. No
 * other can be down. Returns false if it is less work to judge all. */
static bool
failing_list(const struct state *state, struct buf *keys, struct arena *a)
{
	size_t left = index_count_services(state);
	struct row *row, *instance;

	STATE_EACH(state, ORDER_CHECKS_CRITICAL, SLICE(""), row) {
		const struct check_row *check = CHECK_OF(row);
		struct slice prefix;

		arena_reset(a);
		prefix = check->service_id.size > 0
			     ? KEY(a, check->node, check->service_id)
			     : KEY(a, check->node);
		STATE_EACH(state, ORDER_SERVICES, prefix, instance) {
			if (left-- == 0)
				return (false);
			name_add(keys,
			    state_key_of(ORDER_SERVICES_BY_NAME, instance));
			name_add(keys, derived_mesh_key(instance));
		}
	}
	return (true);
}

/* A reply has room for STATUS_RAISED_MAX warnings. */
static void
warnings_append(struct counting *n)
{
	struct status_fault *all = arena_array(&n->arena,
	    n->result.warnings.count + n->warning_count, sizeof(*all));

	for (size_t i = 0; i < n->result.warnings.count; i++)
		all[i] = n->result.warnings.items[i];
	n->result.warnings.items = all;
	for (size_t i = 0; i < n->warning_count &&
			   n->result.warnings.count < STATUS_RAISED_MAX;
	    i++)
		all[n->result.warnings.count++] = n->warnings[i];
}

static void
count(struct counting *n, const struct state *state)
{
	struct arena arena = {};
	struct buf list = {};
	struct slice *keys;
	size_t key_count;

	if (!n->wants_only_down || !failing_list(state, &list, &arena)) {
		buf_reset(&list);
		all_list(state, &list);
	}
	keys = (void *)list.data;
	key_count = list.size / sizeof(*keys);
	slices_sort_unique(keys, &key_count);
	assert(keys != NULL || key_count == 0);
	for (size_t i = 0; i < key_count; i++)
		service_judge(n, state, keys[i], &arena);
	if (n->has_entries)
		mesh_judge(state, &n->mesh, &n->arena, &n->result);
	n->warning_count +=
	    flaps_find(state, n->reader != NULL ? n->reader->rights : NULL,
		n->now, &n->arena, n->warnings + n->warning_count);
	if (n->warning_count > 0)
		warnings_append(n);
	buf_deinit(&list);
	arena_deinit(&arena);
}

static void
end(struct counting *n, struct status_services *result)
{
	if (n->done != NULL)
		n->done(n->arg, result);
	identity_release(n->reader);
	arena_deinit(&n->arena);
	free(n);
}

/* --- In the worker. --- */

static void
job_run(void *arg)
{
	struct counting *n = arg;

	/* Nobody waits for a job that has spent its time in the queue. */
	if (instant_before(instant_now(), n->until))
		count(n, &n->state);
	else
		n->is_late = true;
}

static void
job_done(void *arg)
{
	struct counting *n = arg;

	ev_timer_stop(n->owner->daemon->loop, &n->deadline);
	if (n->done != NULL)
		n->done(n->arg, n->is_late ? NULL : &n->result);
	n->done = NULL;
	trash_add_rows(&n->owner->trash, &n->state);
	state_deinit(&n->state);
	end(n, NULL);
}

static void
on_deadline(struct ev_loop *, ev_timer *w, int)
{
	struct counting *n = w->data;

	n->done(n->arg, NULL);
	n->done = NULL;
}

/* One route may take the discovery chains of many services. */
static bool
is_quick(const struct counting *n, const struct state *state)
{
	size_t rows = state_count(state, TABLE_SERVICES) +
		      state_count(state, TABLE_CHECKS) +
		      flaps_cost(state, n->now);

	if (!n->has_entries)
		return (rows <= LOOP_ROWS_MAX);
	return (rows + state_count(state, TABLE_ENTRIES) <= LOOP_ROWS_MAX &&
		!mesh_has_gateways(state));
}

static void
begin(struct counting *n, struct duration deadline)
{
	struct catalogd *c = n->owner;

	n->result.names.items = n->names;
	n->now = wall_now();
	if (is_quick(n, c->state)) {
		count(n, c->state);
		end(n, &n->result);
		return;
	}
	state_init_copy(&n->state, c->state);
	n->until = instant_add(instant_now(), deadline);
	n->job = (struct job){ .run = job_run, .done = job_done, .arg = n };
	ev_timer_init(&n->deadline, on_deadline, duration_seconds(deadline), 0);
	n->deadline.data = n;
	ev_timer_start(c->daemon->loop, &n->deadline);
	worker_add(c->daemon->workers[WORKER_LONG], &n->job);
}

void
services_count(
    struct catalogd *c, struct identity *reader, services_fn *done, void *arg)
{
	struct counting *n = xcalloc(1, sizeof(*n));

	*n = (struct counting){ c, reader, done, arg,
		.names_max = STATUS_DOWN_MAX };
	n->result.is_judged =
	    reader != NULL &&
	    !(rights_allow_all(reader->rights, RESOURCE_SERVICE, ACCESS_READ) &&
		rights_allow_all(reader->rights, RESOURCE_NODE, ACCESS_READ));
	if ((n->has_entries = state_count(c->state, TABLE_ENTRIES) > 0))
		n->mesh =
		    mesh_question_of(c, reader != NULL ? reader->rights : NULL);
	n->warning_count = mistakes_tell(
	    c, reader != NULL ? reader->rights : NULL, &n->arena, n->warnings);
	begin(n, DEADLINE);
}

void
services_count_down(struct catalogd *c, services_fn *done, void *arg)
{
	struct counting *n = xcalloc(1, sizeof(*n));

	*n = (struct counting){ c, NULL, done, arg,
		.names_max = SERVICES_NAMED_MAX, .wants_only_down = true };
	begin(n, METRICS_DEADLINE);
}

/* --- On a client. --- */

static void
on_counted(void *arg, const struct answer *answer)
{
	struct arena arena = {};
	struct status_services result;
	bool is_known = answer->err == ERR_OK &&
			type_load_all(&status_services_type, answer->body,
			    &arena, &result) == ERR_OK;

	end(arg, is_known ? &result : NULL);
	arena_deinit(&arena);
}

void
services_ask(struct catalogd *c, struct slice address, struct slice token,
    services_fn *done, void *arg)
{
	struct counting *n = xcalloc(1, sizeof(*n));

	*n = (struct counting){ c, NULL, done, arg };
	peer_ask(c, address, METHOD_Status_Services,
	    &(struct agent_caller){ token }, DEADLINE, on_counted, n);
}
