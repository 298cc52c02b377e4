/* The rules for entries without a Node; see old_entries.h. */
#include <inttypes.h>

#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/service.h"
#include "catalogd/core/catalog/traffic_mark.h"
#include "common/codec/type_load.h"
#include "common/model/maintenance_id.h"
#include "old_entries.h"
#include "replicas.h"

/* The ID of a tombstone has at most this much of its owner. */
#define OWNER_BYTES_MAX \
	((NAME_BYTES_MAX - sizeof(SERVICE_MAINTENANCE_PREFIX)) / 4)

/* --- Finding. --- */

static struct slice
tombstone_kind_of(enum table table)
{
	return (
	    table == TABLE_SERVICES ? SHARED_GONE_SERVICE : SHARED_GONE_CHECK);
}

/* Returns the shared row with an ID in the catalog, in any spelling. */
static struct row *
row_find(const struct state *s, struct arena *arena, enum table table,
    struct slice id)
{
	return (sharing_row_find(s, arena, table, SHARED_NODE, id));
}

/* The record with the plain ID sorts before those of renamed rows. */
static struct row *
own_find(const struct state *s, struct arena *arena, enum table table,
    struct slice id, struct slice caller)
{
	struct slice prefix = KEY(arena, sharing_kind_of(table), id, caller);
	struct row *row;

	if (caller.size == 0)
		return (NULL);
	STATE_EACH(s, ORDER_SHARED_BY_OWNER, prefix, row) {
		const struct shared_record *record = SHARED_OF(row);

		if (slice_equal(slice_or(record->given_id, record->id), id))
			return (row_find(s, arena, table, record->id));
	}
	return (replicas_on_node(s, arena, table, SHARED_NODE, id, caller));
}

static struct row *
tombstone_find(const struct state *s, struct arena *arena, enum table table,
    struct slice id, struct slice owner)
{
	return (state_first(s, ORDER_SHARED_BY_OWNER,
	    KEY(arena, tombstone_kind_of(table), id, owner)));
}

/* Returns whether the caller has lately lost its own row with an ID. */
static bool
has_lost(const struct state *s, struct arena *arena, enum table table,
    struct slice id, struct slice caller)
{
	return (caller.size > 0 &&
		tombstone_find(s, arena, table, id, caller) != NULL);
}

static struct row *
stable_find(const struct state *s, struct arena *arena, enum table table,
    struct slice id)
{
	size_t at = slice_find_last(id, '@');

	if (at == SIZE_MAX)
		return (NULL);
	return (replicas_on_node(s, arena, table, SHARED_NODE,
	    slice_head(id, at), slice_tail(id, at + 1)));
}

/* A replica is renamed when the next one arrives, and that makes a new row. So
 * the latest has the highest CreateIndex. */
static struct row *
latest_find(const struct state *s, struct arena *arena, enum table table,
    struct slice id)
{
	struct slice prefix = KEY(arena, sharing_kind_of(table), id);
	struct row *record, *latest = NULL;
	uint64_t highest = 0;

	STATE_EACH(s, ORDER_SHARED_BY_OWNER, prefix, record) {
		struct row *row =
		    row_find(s, arena, table, SHARED_OF(record)->id);
		uint64_t created;

		if (row == NULL ||
		    !slice_equal(SHARED_OF(record)->given_id, id))
			continue;
		created =
		    sharing_service_of(s, arena, row)->indexes.create_index;
		if (latest == NULL || created > highest) {
			latest = row;
			highest = created;
		}
	}
	return (latest);
}

static struct row *
exact_find(const struct state *s, struct arena *arena, enum table table,
    struct slice id)
{
	struct row *row = row_find(s, arena, table, id);

	return (
	    row != NULL && slice_equal(sharing_id_of(row), id) ? row : NULL);
}

/* Takes the steps that old_entries.h lists. */
static struct row *
steps_take(const struct state *s, struct arena *arena, enum table table,
    struct slice id, const struct shared_caller *caller, bool is_removal)
{
	struct row *row = own_find(s, arena, table, id, caller->address);

	if (row != NULL || caller->is_own_only ||
	    has_lost(s, arena, table, id, caller->address))
		return (row);
	if ((row = exact_find(s, arena, table, id)) != NULL ||
	    (row = stable_find(s, arena, table, id)) != NULL)
		return (row);
	if (is_removal &&
	    tombstone_find(s, arena, table, id, SLICE("")) != NULL)
		return (NULL);
	return (latest_find(s, arena, table, id));
}

/* The check of maintenance mode has no record, but its ID names its instance.
 */
static struct row *
resolve(const struct state *s, struct arena *arena, enum table table,
    struct slice id, const struct shared_caller *caller, bool is_removal)
{
	struct slice named;
	struct row *instance;

	if (table == TABLE_SERVICES || !maintenance_id_parse(id, &named))
		return (steps_take(s, arena, table, id, caller, is_removal));
	instance = steps_take(s, arena, TABLE_SERVICES, named, caller, false);
	if (instance != NULL)
		return (exact_find(s, arena, table,
		    replicas_maintenance_id(arena, SERVICE_OF(instance)->id)));
	if (has_lost(s, arena, TABLE_SERVICES, named, caller->address))
		return (NULL);
	return (steps_take(s, arena, table, id, caller, is_removal));
}

struct row *
old_entries_subject(
    const struct state *s, struct arena *arena, const struct shared_entry *e)
{
	enum table table =
	    slice_is(e->op, "remove-check") ? TABLE_CHECKS : TABLE_SERVICES;

	if (!sharing_has_replicas(s, arena))
		return (row_find(s, arena, table, e->id));
	return (resolve(s, arena, table, e->id, &e->caller,
	    slice_is_among(e->op, "deregister remove-check")));
}

static bool
has_others(const struct state *s, struct arena *arena, const struct row *row)
{
	struct slice id = sharing_given_id(s, arena, row);
	struct slice prefix = KEY(arena, sharing_kind_of(row->table), id);
	struct row *other = row_find(s, arena, row->table, id);

	if (other != NULL && other != row)
		return (true);
	STATE_EACH(s, ORDER_SHARED_BY_OWNER, prefix, other)
		if (!slice_equal(SHARED_OF(other)->id, sharing_id_of(row)))
			return (true);
	return (false);
}

/* --- Tombstones. Their IDs begin with the index, so the oldest is first. ---
 */

static struct slice
index_text(struct arena *arena, uint64_t index)
{
	return (arena_printf(arena, "%016" PRIx64, index));
}

static void
tombstone_remove(
    struct state *s, enum table table, struct slice id, struct slice owner)
{
	struct row *old = tombstone_find(s, &s->arena, table, id, owner);

	if (old != NULL)
		state_remove(s, old);
}

/* The rest of the ID is what the tombstone is about, which makes it unique. */
static void
tombstone_put(struct state *s, enum table table, struct slice id,
    struct slice owner, struct slice replaced)
{
	struct slice index = index_text(&s->arena, s->index);

	if (sharing_mode(s, &s->arena) != SHARING_ON ||
	    sharing_has_nodes(s, &s->arena))
		return;
	tombstone_remove(s, table, id, owner);
	sharing_record_put(
	    s, &(struct shared_record){ .kind = tombstone_kind_of(table),
		   .id = arena_printf(&s->arena, "%.*s %016" PRIx64 " %.*s",
		       SLICE_ARGS(index), slice_hash(id),
		       SLICE_ARGS(slice_at_most(owner, OWNER_BYTES_MAX))),
		   .given_id = id,
		   .owner = owner,
		   .replaced = replaced });
}

void
old_entries_bury(struct state *s, const struct shared_record *record)
{
	bool is_service = slice_equal(record->kind, SHARED_OF_SERVICE);

	if (record->owner.size > 0)
		tombstone_put(s, is_service ? TABLE_SERVICES : TABLE_CHECKS,
		    slice_or(record->given_id, record->id), record->owner,
		    SLICE(""));
}

/* The owner may be about to add a check, so the tombstone keeps the instance. */
static void
bury_whole(struct state *s, const struct row *instance)
{
	const struct shared_record *record =
	    sharing_record_of(s, &s->arena, instance);
	struct node_service service;
	struct buf encoded = {};

	if (record->owner.size == 0)
		return;
	service_to_node_service(SERVICE_OF(instance), &s->arena, &service);
	service.id = slice_or(record->given_id, record->id);
	service.indexes = (struct raft_index){};
	type_encode(&node_service_type, &service, &encoded);
	tombstone_put(
	    s, TABLE_SERVICES, service.id, record->owner, buf_slice(&encoded));
	buf_deinit(&encoded);
}

bool
old_entries_revive(
    const struct state *s, struct arena *arena, struct shared_entry *e)
{
	struct node_service *service;
	const struct row *row;

	if (!slice_is(e->op, "add-check") || e->checks.count == 0 ||
	    e->caller.address.size == 0 ||
	    old_entries_subject(s, arena, e) != NULL)
		return (false);
	for (size_t i = 0; i < e->checks.count; i++)
		if (e->checks.items[i].type == NULL)
			return (false);
	row =
	    tombstone_find(s, arena, TABLE_SERVICES, e->id, e->caller.address);
	service = arena_alloc(arena, sizeof(*service));
	if (row == NULL ||
	    type_load_all(&node_service_type,
		arena_copy(arena, SHARED_OF(row)->replaced), arena,
		service) != ERR_OK ||
	    !slice_equal(service->id, e->id))
		return (false);
	e->op = SLICE("register");
	e->service = service;
	e->is_own_address = true;
	e->replaces_checks = false;
	return (true);
}

/* A caller whose address is that of the instance need not be its owner, if
 * somebody else has registered it. */
void
old_entries_note_removal(
    struct state *s, const struct row *row, const struct shared_entry *e)
{
	struct slice caller = e->caller.address;

	if (!sharing_has_replicas(s, &s->arena) ||
	    !slice_equal(sharing_given_id(s, &s->arena, row), e->id) ||
	    !has_others(s, &s->arena, row))
		return;
	if (own_find(s, &s->arena, row->table, e->id, caller) != row)
		caller = SLICE("");
	tombstone_put(s, row->table, e->id, caller, SLICE(""));
}

void
old_entries_unbury(
    struct state *s, enum table table, struct slice id, struct slice caller)
{
	if (caller.size > 0)
		tombstone_remove(s, table, id, caller);
}

/* Returns a tombstone from before an index, or NULL. */
static struct row *
expired_find(const struct state *s, struct arena *arena, uint64_t before)
{
	const struct slice kinds[] = { SHARED_GONE_SERVICE, SHARED_GONE_CHECK };
	struct slice bound = index_text(arena, before);

	for (size_t i = 0; i < COUNT_OF(kinds); i++) {
		struct row *row =
		    state_first(s, ORDER_SHARED, KEY(arena, kinds[i]));

		if (row != NULL && slice_compare(SHARED_OF(row)->id, bound) < 0)
			return (row);
	}
	return (NULL);
}

bool
old_entries_can_forget(
    const struct state *s, struct arena *arena, uint64_t before)
{
	return (expired_find(s, arena, before) != NULL);
}

bool
old_entries_forget(struct state *s, uint64_t before)
{
	struct row *row;
	size_t count = 0;

	for (; count < OLD_ENTRIES_FORGET_MAX &&
	       (row = expired_find(s, &s->arena, before)) != NULL;
	    count++)
		state_remove(s, row);
	return (count > 0);
}

/* --- Placing instances. --- */

/* Returns whether an instance has a probe that a registration has too. */
static bool
has_same_probe(const struct state *s, struct arena *arena,
    const struct row *instance, const struct shared_check *c)
{
	const struct row *row =
	    sharing_check_find(s, arena, SHARED_NODE, c->check.check_id);
	const struct shared_record *record =
	    row != NULL ? sharing_record_of(s, arena, row) : NULL;

	return (
	    record != NULL && record->type != NULL && c->type != NULL &&
	    c->type->ttl.ns == 0 &&
	    slice_equal(CHECK_OF(row)->service_id, SERVICE_OF(instance)->id) &&
	    type_equal(&check_type_type, record->type, c->type));
}

/* Returns whether a check would show that an instance has died while the one of
 * an entry lives. A probe that both have, as of a pod's lasting name, would
 * not. */
static bool
can_fail_alone(const struct state *s, struct arena *arena,
    const struct row *instance, const struct shared_entry *e)
{
	struct row_list checks =
	    sharing_checks_of(s, arena, SHARED_NODE, SERVICE_OF(instance)->id);
	size_t running = 0, same = 0;

	for (size_t i = 0; i < checks.count; i++)
		running += sharing_record_of(s, arena, checks.items[i]) != NULL;
	for (size_t i = 0; i < e->checks.count; i++)
		same += has_same_probe(s, arena, instance, &e->checks.items[i]);
	return (running > same);
}

static void
id_keep(const struct state *s, struct arena *arena, struct placement *p)
{
	p->given_id = sharing_record_of(s, arena, p->updated)->given_id;
	if (p->given_id.size > 0)
		p->id = SERVICE_OF(p->updated)->id;
}

static void
id_qualify(const struct state *s, struct arena *arena, struct placement *p)
{
	p->given_id = p->id;
	p->id = replicas_free_id(
	    s, arena, TABLE_SERVICES, SHARED_NODE, p->id, p->address);
}

/* An instance that has left while out of traffic comes back under the ID of its
 * traffic mark. A bound one follows it to any ID (shared_marks.h), so it then
 * keeps the plain ID if that has no `holder`. */
static void
traffic_mark_meet(const struct state *s, struct arena *arena,
    const struct row *holder, struct placement *p)
{
	struct placement marked = *p;
	const struct row *row;

	if (state_count(s, TABLE_TRAFFIC_MARKS) == 0)
		return;
	id_qualify(s, arena, &marked);
	row = state_find(s, ORDER_TRAFFIC_MARKS,
	    KEY(arena, SHARED_NODE, marked.id, p->name));
	if (row != NULL &&
	    (holder != NULL || TRAFFIC_MARK_OF(row)->bound_to.size == 0))
		*p = marked;
}

/* Place a new instance, although `holder` has its ID. */
static void
collision_settle(const struct state *s, struct arena *arena,
    const struct shared_entry *e, struct row *holder, struct placement *p)
{
	bool is_replica = slice_equal(SERVICE_OF(holder)->name, p->name);

	if (!e->is_own_address ||
	    (is_replica && !can_fail_alone(s, arena, holder, e))) {
		p->updated = holder;
		id_keep(s, arena, p);
	} else if (is_replica) {
		p->displaced = holder;
	} else {
		id_qualify(s, arena, p);
	}
}

/* Place a renamed replica that registers again. Replicas that do so regularly
 * must not take the plain ID from each other in turn. */
static void
return_settle(const struct state *s, struct arena *arena, struct row *holder,
    struct placement *p)
{
	if (holder == NULL)
		return;
	if (slice_equal(SERVICE_OF(holder)->name, p->name) &&
	    sharing_is_critical(s, arena, holder))
		p->displaced = holder;
	else if (replicas_same_address(
		     SERVICE_OF(p->updated)->address, p->address))
		id_keep(s, arena, p);
	else
		id_qualify(s, arena, p);
}

static struct slice
owner_of(const struct state *s, struct arena *arena,
    const struct shared_entry *e, const struct placement *p)
{
	struct slice former;

	if (e->is_own_address)
		return (e->caller.address);
	if (p->updated == NULL)
		return (SLICE(""));
	former = sharing_record_of(s, arena, p->updated)->owner;
	if (slice_equal(former, e->caller.address) ||
	    replicas_same_address(SERVICE_OF(p->updated)->address, p->address))
		return (former);
	return (SLICE(""));
}

/* A server does not know which copy is the latest, so a copy renames nothing. A
 * stale one without a check would stay for ever. */
static void
copy_settle(const struct state *s, struct arena *arena,
    const struct shared_entry *e, struct row *holder, struct placement *p)
{
	if (p->updated != NULL) {
		id_keep(s, arena, p);
		p->owner = sharing_record_of(s, arena, p->updated)->owner;
		return;
	}
	if (holder != NULL && e->checks.count > 0 && place_is_distinct(e))
		id_qualify(s, arena, p);
	else
		p->updated = holder;
	if (p->updated == NULL && e->is_own_address)
		p->owner = e->caller.address;
}

struct placement
old_entries_place(
    const struct state *s, struct arena *arena, const struct shared_entry *e)
{
	struct placement p = { .node = SHARED_NODE,
		.id = e->service->id,
		.is_old = true,
		.name = e->service->service,
		.address = e->service->address };
	struct row *holder = sharing_service_find(s, arena, SHARED_NODE, p.id);

	if (!sharing_has_replicas(s, arena)) {
		p.updated = holder;
		return (p);
	}
	p.updated = replicas_on_node(
	    s, arena, TABLE_SERVICES, SHARED_NODE, p.id, p.address);
	if (slice_is(e->op, "adopt")) {
		copy_settle(s, arena, e, holder, &p);
		return (p);
	}
	if (p.updated == NULL)
		p.updated =
		    own_find(s, arena, TABLE_SERVICES, p.id, e->caller.address);
	if (p.updated == NULL && holder != NULL &&
	    replicas_same_address(SERVICE_OF(holder)->address, p.address))
		p.updated = holder;
	if (p.updated == NULL)
		traffic_mark_meet(s, arena, holder, &p);
	if (p.updated == NULL && holder != NULL && p.given_id.size == 0)
		collision_settle(s, arena, e, holder, &p);
	else if (p.updated != NULL && p.updated != holder)
		return_settle(s, arena, holder, &p);
	else if (p.updated != NULL)
		id_keep(s, arena, &p);
	p.owner = owner_of(s, arena, e, &p);
	return (p);
}

/* --- Placing checks. --- */

struct row *
old_entries_rival(const struct state *s, struct arena *arena,
    const struct placement *p, const struct shared_check *c)
{
	const struct shared_caller owner = { p->owner, true };
	struct row *row =
	    resolve(s, arena, TABLE_CHECKS, c->check.check_id, &owner, false);
	const struct shared_record *held =
	    row != NULL ? sharing_record_of(s, arena, row) : NULL;

	if (held == NULL || !place_shares_heartbeats(p, c, held) ||
	    slice_equal_fold(CHECK_OF(row)->service_id, p->id))
		return (NULL);
	return (held->given_id.size > 0 || p->given_id.size > 0 ? row : NULL);
}

/* The check of an instance that has not registered itself needs the plain ID,
 * because its requests may come from any address. */
bool
old_entries_takes_check_id(const struct state *s, struct arena *arena,
    const struct placement *p, const struct shared_check *c)
{
	const struct row *holder =
	    sharing_check_find(s, arena, SHARED_NODE, c->check.check_id);
	const struct shared_record *held =
	    holder != NULL ? sharing_record_of(s, arena, holder) : NULL;

	if (held == NULL || !sharing_has_replicas(s, arena) ||
	    slice_equal_fold(CHECK_OF(holder)->service_id, p->id))
		return (true);
	return (p->given_id.size == 0 &&
		(p->owner.size == 0 || place_shares_heartbeats(p, c, held) ||
		    slice_equal(
			sharing_service_of(s, arena, holder)->name, p->name)));
}

/* --- Renaming. --- */

/* Move a record, if there is one, to the new ID of its row. The journal keeps
 * the old one, so its texts stay valid. */
static void
record_rename(struct state *s, const struct shared_record *old, struct slice id)
{
	struct shared_record new;
	struct slice named;

	if (old == NULL || slice_equal(old->id, id))
		return;
	new = *old;
	new.id = id;
	new.given_id = slice_or(old->given_id, old->id);
	if (slice_equal(new.given_id, id) ||
	    (slice_equal(old->kind, SHARED_OF_CHECK) &&
		maintenance_id_parse(id, &named)))
		new.given_id = SLICE("");
	sharing_record_remove(s, old->kind, SHARED_NODE, old->id);
	sharing_record_put(s, &new);
}

static void
check_rename(
    struct state *s, struct row *row, struct slice id, struct slice service_id)
{
	record_rename(s, sharing_record_of(s, &s->arena, row), id);
	check_move(s, row, id, service_id);
}

/* Rename a check so that another instance can have its ID. */
static void
check_displace(struct state *s, struct row *row)
{
	const struct shared_record *record =
	    sharing_record_of(s, &s->arena, row);

	check_rename(s, row,
	    replicas_free_id(s, &s->arena, TABLE_CHECKS, SHARED_NODE,
		slice_or(record->given_id, record->id),
		sharing_service_of(s, &s->arena, row)->address),
	    CHECK_OF(row)->service_id);
}

/* Returns the ID that a check has once its instance is renamed. Only that of
 * maintenance mode changes, and it replaces whatever has the new one. */
static struct slice
check_id_follow(struct state *s, const struct check_row *check, struct slice to)
{
	struct slice id = replicas_maintenance_id(&s->arena, to), named;
	struct row *other;

	if (!maintenance_id_parse(check->id, &named) ||
	    !slice_equal_fold(named, check->service_id))
		return (check->id);
	if ((other = check_find(s, &s->arena, SHARED_NODE, id)) != NULL)
		check_delete(s, other);
	sharing_record_remove(s, SHARED_OF_CHECK, SHARED_NODE, id);
	return (id);
}

/* Give an instance an ID that is free. It keeps its checks, their sessions and
 * its traffic mark. */
static enum err
instance_rename(struct state *s, struct row *row, struct slice id)
{
	const struct service_row *old = SERVICE_OF(row);
	struct row_list checks =
	    sharing_checks_of(s, &s->arena, SHARED_NODE, old->id);
	struct node_service new;

	service_to_node_service(old, &s->arena, &new);
	new.id = id;
	if (sharing_service_store(s, SHARED_NODE, &new) != ERR_OK)
		return (ERR_REFUSED);
	for (size_t i = 0; i < checks.count; i++)
		if (state_find_same(s, checks.items[i]) == checks.items[i])
			check_rename(s, checks.items[i],
			    check_id_follow(s, CHECK_OF(checks.items[i]), id),
			    id);
	traffic_mark_move(s, old, SHARED_NODE, id);
	record_rename(s, sharing_record_of(s, &s->arena, row), id);
	service_delete(s, row);
	return (ERR_OK);
}

/* Returns whether the row of a check belongs to a renamed instance. */
static bool
is_of_renamed(struct state *s, const struct row *check)
{
	const struct shared_record *instance = sharing_find(s, &s->arena,
	    SHARED_OF_SERVICE, SHARED_NODE, CHECK_OF(check)->service_id);

	return (instance != NULL && instance->given_id.size > 0);
}

/* Returns the ID of a renamed check that is registered again. It gets the plain
 * one back when its instance does. */
static struct slice
check_return(struct state *s, const struct placement *p, struct row *own,
    struct slice plain)
{
	struct row *holder = check_find(s, &s->arena, SHARED_NODE, plain);

	if (p->given_id.size > 0)
		return (CHECK_OF(own)->id);
	if (holder != NULL &&
	    (sharing_record_of(s, &s->arena, holder) == NULL ||
		!is_of_renamed(s, holder) ||
		!slice_equal(CHECK_OF(holder)->service_name, p->name)))
		return (CHECK_OF(own)->id);
	if (holder != NULL)
		check_displace(s, holder);
	check_rename(s, own, plain, p->id);
	return (plain);
}

/* A check that passes to another address leaves its status behind. */
struct slice
old_entries_check_id(struct state *s, const struct placement *p,
    struct row *renamed, const struct shared_check *c)
{
	struct slice id = c->check.check_id, named;
	const struct shared_record *held;
	struct row *row;

	if (renamed != NULL)
		return (check_return(s, p, renamed, id));
	if (maintenance_id_parse(id, &named))
		return (id);
	if ((row = old_entries_rival(s, &s->arena, p, c)) != NULL)
		check_delete(s, row);
	if (!old_entries_takes_check_id(s, &s->arena, p, c))
		return (replicas_free_id(
		    s, &s->arena, TABLE_CHECKS, SHARED_NODE, id, p->address));
	if ((row = sharing_check_find(s, &s->arena, SHARED_NODE, id)) == NULL ||
	    slice_equal_fold(CHECK_OF(row)->service_id, p->id) ||
	    (held = sharing_record_of(s, &s->arena, row)) == NULL)
		return (id);
	if (held->given_id.size > 0 || !place_shares_heartbeats(p, c, held))
		check_displace(s, row);
	else if (!replicas_same_address(
		     sharing_service_of(s, &s->arena, row)->address,
		     p->address))
		check_delete(s, row);
	return (id);
}

/* The former owner has lost an instance only if another machine has taken it. A
 * tool may just have corrected its address. */
static void
loss_note(struct state *s, const struct placement *p)
{
	const struct row *row = row_find(s, &s->arena, TABLE_SERVICES, p->id);
	struct row_list checks =
	    sharing_checks_of(s, &s->arena, SHARED_NODE, p->id);
	const struct shared_record *record;

	if (p->owner.size == 0 ||
	    slice_equal(sharing_record_of(s, &s->arena, row)->owner, p->owner))
		return;
	bury_whole(s, row);
	for (size_t i = 0; i < checks.count; i++)
		if ((record = sharing_record_of(
			 s, &s->arena, checks.items[i])) != NULL)
			old_entries_bury(s, record);
}

enum err
old_entries_make_room(
    struct state *s, const struct placement *p, bool has_moved)
{
	if (p->displaced != NULL &&
	    instance_rename(s, p->displaced,
		replicas_free_id(s, &s->arena, TABLE_SERVICES, SHARED_NODE,
		    sharing_given_id(s, &s->arena, p->displaced),
		    SERVICE_OF(p->displaced)->address)) != ERR_OK)
		return (ERR_REFUSED);
	if (p->updated == NULL || !sharing_has_replicas(s, &s->arena))
		return (ERR_OK);
	if (!slice_equal_fold(SERVICE_OF(p->updated)->id, p->id) &&
	    instance_rename(s, p->updated, p->id) != ERR_OK)
		return (ERR_REFUSED);
	if (has_moved)
		loss_note(s, p);
	return (ERR_OK);
}

void
old_entries_leave_mark(struct state *s, const struct row *instance)
{
	const struct service_row *service = SERVICE_OF(instance);

	if (sharing_record_of(s, &s->arena, instance)->given_id.size == 0 &&
	    has_others(s, &s->arena, instance))
		traffic_mark_move(s, service, SHARED_NODE,
		    replicas_free_id(s, &s->arena, TABLE_SERVICES, SHARED_NODE,
			service->id, service->address));
}
