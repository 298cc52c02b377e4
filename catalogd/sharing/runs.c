/*
 * Tells the leader's healthd which shared checks to run. Changed instances are
 * noted by key, and sent as they are in the state at that moment, one batch at a
 * time. So a change costs its own size, and healthd never gets an older version
 * after a newer one.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/catalogd.h"
#include "catalogd/core/catalog/check.h"
#include "common/base/xmalloc.h"
#include "sharing.h"

#define BATCH_MAX	64
#define BATCH_BYTES_MAX (1024 * 1024) /* the last instance may exceed it */
#define BATCH_DEADLINE	SECONDS(30)
#define RETRY_S		1.0

struct changed {
	struct link link; /* must be first; points to `id` */
	bool is_renewed;
	uint8_t id[];
};

static struct changed *
changed_add(struct shared_runs *r, struct slice id)
{
	struct changed *one = (struct changed *)tree_find(&r->changed, id);

	if (one != NULL)
		return (one);
	one = xcalloc(1, sizeof(*one) + id.size);
	one->link.key = slice(memcpy(one->id, id.data, id.size), id.size);
	tree_put(&r->changed, &one->link);
	return (one);
}

static struct changed *
changed_first(const struct shared_runs *r)
{
	return ((struct changed *)tree_from(&r->changed, SLICE("")));
}

static void
changed_free(struct shared_runs *r, struct changed *one)
{
	tree_remove(&r->changed, &one->link);
	free(one);
}

void
sharing_runs_reset(struct catalogd *c)
{
	struct shared_runs *r = &c->shared->runs;
	struct arena arena = {};
	struct slice prefix = KEY(&arena, SHARED_OF_SERVICE);
	struct changed *one;
	struct row *row;

	while ((one = changed_first(r)) != NULL)
		changed_free(r, one);
	c->shared->is_review_due = true;
	r->round = 0;
	r->has_lost_server = false;
	if (c->leader.is_leading && state_count(c->state, TABLE_SHARED) > 0) {
		/* It differs from the rounds of earlier processes, too. */
		r->round = (uint64_t)instant_now().ns;
		STATE_EACH(c->state, ORDER_SHARED, prefix, row)
			changed_add(r, shared_key_of(&arena,
					   sharing_record_node(SHARED_OF(row)),
					   SHARED_OF(row)->id));
	}
	arena_deinit(&arena);
}

/* Returns the key of the instance that a row is part of, or an empty text. */
static struct slice
key_of_row(const struct state *s, struct arena *arena, const struct row *row)
{
	struct slice node, id;

	if (row->table == TABLE_SHARED &&
	    slice_equal(SHARED_OF(row)->kind, SHARED_OF_SERVICE)) {
		node = sharing_record_node(SHARED_OF(row));
		id = SHARED_OF(row)->id;
	} else if (row->table == TABLE_SERVICES) {
		node = SERVICE_OF(row)->node;
		id = SERVICE_OF(row)->id;
	} else if (row->table == TABLE_CHECKS) {
		node = CHECK_OF(row)->node;
		id = CHECK_OF(row)->service_id;
	} else {
		return (SLICE(""));
	}
	if (id.size == 0 || !sharing_has_node(s, arena, node))
		return (SLICE(""));
	return (shared_key_of(arena, node, id));
}

static void
row_follow(struct catalogd *c, const struct row *row, bool is_new)
{
	struct shared_runs *r = &c->shared->runs;
	struct slice key;

	if (row == NULL)
		return;
	if (row->table == TABLE_SHARED ||
	    (row->table == TABLE_SESSIONS && r->round == 0 &&
		slice_equal_fold(SESSION_OF(row)->node, SHARED_NODE)))
		c->shared->is_review_due = true;
	if (r->round != 0 &&
	    (key = key_of_row(c->state, &c->scratch, row)).size > 0)
		changed_add(r, key)->is_renewed |=
		    is_new && row->table == TABLE_SERVICES;
}

void
sharing_runs_follow(struct catalogd *c)
{
	const struct state *s = c->state;

	if ((c->shared->runs.round != 0) != (state_count(s, TABLE_SHARED) > 0))
		sharing_runs_reset(c);
	for (size_t i = 0; i < s->change_count; i++) {
		row_follow(c, s->changes[i].old, false);
		row_follow(c, s->changes[i].new, s->changes[i].old == NULL);
	}
}

void
sharing_runs_renew(
    struct catalogd *c, const struct placement *p, struct arena *arena)
{
	if (c->shared->runs.round != 0)
		changed_add(&c->shared->runs,
		    shared_key_of(arena, p->node, sharing_id_of(p->updated)))
		    ->is_renewed = true;
}

bool
sharing_runs_are_current(
    const struct catalogd *c, const struct row *instance, struct arena *arena)
{
	const struct shared_runs *r = &c->shared->runs;

	return (r->ask == 0 &&
		tree_find(&r->changed, key_of_row(c->state, arena, instance)) ==
		    NULL &&
		SERVICE_OF(instance)->indexes.modify_index <= r->known_index);
}

/* After a failure we do not know what healthd has, so it gets all again. */
static void
on_told(void *arg, const struct answer *answer)
{
	struct catalogd *c = arg;
	struct shared_runs *r = &c->shared->runs;

	r->ask = 0;
	if (answer->err == ERR_OK) {
		r->known_index = r->asked_index;
		return;
	}
	r->told_round = UINT64_MAX;
	sharing_runs_reset(c);
	ev_timer_again(c->daemon->loop, &r->retry);
}

/* Read an instance with keys for IDs, and with the checks that healthd runs. The
 * healthd of a new leader has seen no result, so it learns which have passed
 * before. */
static struct shared_instance
instance_read(const struct state *s, struct arena *arena, struct slice key)
{
	struct slice id = key, node = shared_key_split(&id);
	struct shared_instance one = sharing_instance_of(s, arena, node, id);
	size_t kept = 0;

	if (one.service == NULL || key.size > NAME_BYTES_MAX)
		return ((struct shared_instance){ .id = key });
	one.id = one.service->id = key;
	for (size_t i = 0; i < one.checks.count; i++) {
		struct shared_check c = one.checks.items[i];

		c.check.has_passed =
		    CHECK_OF(check_find(s, arena, node, c.check.check_id))
			->has_passed;
		c.check.service_id = key;
		c.check.check_id = shared_key_of(arena, node, c.check.check_id);
		if (c.type != NULL && c.check.check_id.size <= NAME_BYTES_MAX)
			one.checks.items[kept++] = c;
	}
	one.checks.count = kept;
	return (one);
}

/* The definition of a check may take megabytes, so the size counts too. */
static void
batch_fill(struct catalogd *c, struct shared_batch *batch, struct arena *arena)
{
	struct shared_runs *r = &c->shared->runs;
	struct shared_instance *items =
	    arena_array(arena, BATCH_MAX, sizeof(*items));
	struct changed *one;
	struct buf encoded = {};
	size_t count = 0;

	for (; count < BATCH_MAX && encoded.size < BATCH_BYTES_MAX &&
	       (one = changed_first(r)) != NULL;
	    count++) {
		items[count] = instance_read(
		    c->state, arena, arena_copy(arena, one->link.key));
		items[count].is_renewed = one->is_renewed;
		changed_free(r, one);
		type_encode(&shared_instance_type, &items[count], &encoded);
	}
	buf_deinit(&encoded);
	batch->instances.items = items;
	batch->instances.count = count;
}

void
sharing_runs_turn(struct catalogd *c)
{
	struct edge *healthd = c->daemon->edges[DAEMON_healthd];
	struct shared_runs *r = &c->shared->runs;
	struct shared_batch batch = { .round = r->round,
		.has_lost_server = r->round != 0 && r->has_lost_server };
	struct arena arena = {};

	if (r->ask != 0 || ev_is_active(&r->retry) ||
	    (r->round == r->told_round && !batch.has_lost_server &&
		changed_first(r) == NULL) ||
	    !edge_is_up(healthd))
		return;
	batch_fill(c, &batch, &arena);
	r->asked_index = c->applied;
	r->told_round = r->round;
	r->has_lost_server = false;
	r->ask = edge_ask(healthd, METHOD_Agent_SharedRun, &shared_batch_type,
	    &batch, BATCH_DEADLINE, on_told, c);
	arena_deinit(&arena);
}

static void
on_retry(struct ev_loop *loop, ev_timer *w, int)
{
	ev_timer_stop(loop, w);
}

void
sharing_runs_init(struct catalogd *c)
{
	tree_init(&c->shared->runs.changed);
	ev_timer_init(&c->shared->runs.retry, on_retry, 0, RETRY_S);
}
