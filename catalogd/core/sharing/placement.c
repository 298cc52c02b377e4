/*
 * Decides where a registration goes; see placement.h.
 *
 * Tests  tests/catalogd/machine_nodes_test.c
 */
#include "catalogd/core/catalog/node.h"
#include "common/model/maintenance_id.h"
#include "placement.h"
#include "replicas.h"

/* No longer name can have been resolved. */
constexpr size_t HOST_BYTES_MAX = 254;

/* --- The leader's decision. --- */

static bool
key_fits(struct arena *arena, struct slice node, struct slice id)
{
	return (shared_key_of(arena, node, id).size <= NAME_BYTES_MAX);
}

bool
placement_fits(struct arena *arena, const struct shared_entry *e)
{
	struct slice node = slice_or(e->node, SHARED_NODE);

	for (size_t i = 0; i < e->checks.count; i++)
		if (!key_fits(arena, node, e->checks.items[i].check.check_id))
			return (false);
	return (e->service == nullptr || key_fits(arena, node, e->id));
}

/* A caller may have the IDs of checks from its lists. Replace them with those
 * that the entry needs, in which the instance is `id` instead of `asked`. */
static void
checks_translate(const struct state *s, struct arena *arena,
    struct shared_entry *e, const struct row *instance, struct slice asked,
    struct slice id)
{
	struct shared_check *checks =
	    arena_array(arena, e->checks.count + 1, sizeof(*checks));

	for (size_t i = 0; i < e->checks.count; i++) {
		struct slice *check_id = &checks[i].check.check_id, named;
		const struct row *row;

		checks[i] = e->checks.items[i];
		if (maintenance_id_parse(*check_id, &named)) {
			if (slice_equal(named, asked))
				*check_id = replicas_maintenance_id(arena, id);
		} else if (slice_find_last(*check_id, '@') != SIZE_MAX) {
			row = replicas_named(s, arena, TABLE_CHECKS, *check_id);
			if (row != nullptr && sharing_service_of(s, arena,
						  row) == SERVICE_OF(instance))
				*check_id = sharing_given_id(s, arena, row);
		}
	}
	e->checks.items = checks;
}

/* Returns the instance with the ID and the Address of a registration. The ID may
 * be its name. */
static struct row *
same_find(const struct state *s, struct arena *arena,
    const struct node_service *service)
{
	struct row *row = replicas_at(
	    s, arena, TABLE_SERVICES, service->id, service->address);

	if (row != nullptr || slice_find_last(service->id, '@') == SIZE_MAX)
		return (row);
	row = replicas_named(s, arena, TABLE_SERVICES, service->id);
	if (row == nullptr ||
	    !replicas_same_address(SERVICE_OF(row)->address, service->address))
		return (nullptr);
	return (row);
}

/* Returns whether a new instance of the common node must leave its ID to the
 * holder. A server does not know which copy is the latest, so a copy replaces
 * nothing, and a stale one without a check would stay for ever. */
static bool
must_yield(const struct state *s, struct arena *arena,
    const struct shared_entry *e, const struct row *holder)
{
	const struct shared_record *held = sharing_record_of(s, arena, holder);

	if (replicas_same_address(
		SERVICE_OF(holder)->address, e->service->address))
		return (false);
	if (slice_is(e->op, "adopt"))
		return (e->checks.count > 0 && place_is_distinct(e));
	return (held->owner.size > 0 || held->given_id.size > 0);
}

/* Place an instance that is new, or that has a new Address. */
static void
place_choose(const struct state *s, struct arena *arena, struct shared_entry *e)
{
	const struct shared_caller anybody = {};
	struct slice address = e->service->address;
	bool may_move = slice_is(e->op, "register");
	const struct row *holder, *former = nullptr;

	if (may_move)
		former = replicas_own(
		    s, arena, TABLE_SERVICES, e->id, e->caller.address);
	e->node = shared_node_of(arena, address);
	if (e->is_own_address && e->caller.address.size > 0 &&
	    address.size > 0 && address.size <= HOST_BYTES_MAX &&
	    placement_fits(arena, e)) {
		e->owner = e->caller.address;
	} else {
		e->node = SHARED_NODE;
		if (may_move && former == nullptr)
			former = replicas_unowned(
			    s, arena, TABLE_SERVICES, e->id, &anybody);
		holder = sharing_service_find(s, arena, e->node, e->id);
		if (holder != nullptr && holder != former &&
		    must_yield(s, arena, e, holder))
			e->id = replicas_free_id(
			    s, arena, TABLE_SERVICES, e->node, e->id, address);
	}
	if (former != nullptr) {
		e->former_node = sharing_node_of(former);
		e->former_id = sharing_id_of(former);
	}
}

/* Returns an ID without the end @ADDRESS, if it has that. */
static struct slice
id_unqualify(struct slice id, struct slice address)
{
	size_t at = slice_find_last(id, '@');

	if (at == SIZE_MAX || at == 0 ||
	    !slice_equal(slice_tail(id, at + 1), address))
		return (id);
	return (slice_head(id, at));
}

/* Give a machine's copy back the IDs that it had before sharing last ended
 * (shared_return.h). */
static void
copy_unqualify(
    struct arena *arena, struct shared_entry *e, struct node_service *service)
{
	struct shared_check *checks =
	    arena_array(arena, e->checks.count + 1, sizeof(*checks));

	e->former_id = service->id;
	service->id = id_unqualify(service->id, service->address);
	for (size_t i = 0; i < e->checks.count; i++) {
		checks[i] = e->checks.items[i];
		checks[i].check.check_id =
		    id_unqualify(checks[i].check.check_id, service->address);
	}
	e->checks.items = checks;
}

static void
registration_decide(
    const struct state *s, struct arena *arena, struct shared_entry *e)
{
	struct node_service *service = arena_alloc(arena, sizeof(*service));
	const struct row *same;
	struct slice asked = slice_or(e->service->id, e->service->service);

	*service = *e->service;
	service->id = asked;
	e->service = service;
	if (!sharing_has_nodes(s, arena))
		return;
	if (e->is_own_address && slice_is(e->op, "adopt"))
		copy_unqualify(arena, e, service);
	e->id = service->id;
	if ((same = same_find(s, arena, service)) == nullptr) {
		place_choose(s, arena, e);
		return;
	}
	service->id = sharing_given_id(s, arena, same);
	checks_translate(s, arena, e, same, asked, service->id);
	e->node = sharing_node_of(same);
	e->id = sharing_id_of(same);
	e->owner = sharing_record_of(s, arena, same)->owner;
	if (e->is_own_address && slice_is(e->op, "register"))
		e->owner = slice_or(e->caller.address, e->owner);
}

/* An old entry keeps the caller's ID if that means the same row there, because
 * an entry that is under way may rename the row. */
static bool
subject_decide(
    const struct state *s, struct arena *arena, struct shared_entry *e)
{
	const struct row *row = replicas_subject(s, arena, e);

	if (row == nullptr)
		return (false);
	e->judged = sharing_service_of(s, arena, row)->name;
	if (sharing_has_nodes(s, arena))
		e->node = sharing_node_of(row);
	else if (old_entries_subject(s, arena, e) == row)
		return (true);
	else
		e->caller = (struct shared_caller){};
	if (row->table == TABLE_SERVICES)
		checks_translate(s, arena, e, row, e->id, sharing_id_of(row));
	e->id = sharing_id_of(row);
	return (true);
}

/* While sharing is off no entry is written at all, since servers of Consul may
 * be there. */
bool
placement_decide(
    const struct state *s, struct arena *arena, struct shared_entry *e)
{
	e->judged = e->node = e->owner = SLICE("");
	e->former_node = e->former_id = SLICE("");
	if (!sharing_has_nodes(s, arena))
		(void)old_entries_revive(s, arena, e);
	if (!slice_is_among(e->op, "register adopt"))
		return (subject_decide(s, arena, e));
	if (e->service != nullptr)
		registration_decide(s, arena, e);
	return (sharing_mode(s, arena) != SHARING_OFF);
}

/* --- Entries. --- */

struct row *
placement_subject(
    const struct state *s, struct arena *arena, const struct shared_entry *e)
{
	if (e->node.size == 0)
		return (old_entries_subject(s, arena, e));
	return (sharing_row_find(s, arena,
	    slice_is(e->op, "remove-check") ? TABLE_CHECKS : TABLE_SERVICES,
	    e->node, e->id));
}

/* Returns the instance that an entry has stored at another place since the
 * leader has made this one for the same ID and Address, or NULL. */
static struct row *
overtaker_find(
    const struct state *s, struct arena *arena, const struct shared_entry *e)
{
	struct slice address = e->service->address;
	struct row *row = replicas_on_node(s, arena, TABLE_SERVICES,
	    shared_node_is_of_machine(e->node) ? SHARED_NODE
					       : shared_node_of(arena, address),
	    e->service->id, address);

	if (row == nullptr ||
	    !slice_equal(SERVICE_OF(row)->name, e->service->service))
		return (nullptr);
	return (row);
}

struct placement
placement_of(
    const struct state *s, struct arena *arena, const struct shared_entry *e)
{
	struct placement p = { .node = e->node,
		.id = slice_or(e->id, e->service->id),
		.owner = e->owner,
		.name = e->service->service,
		.address = e->service->address };

	if (e->node.size == 0)
		return (old_entries_place(s, arena, e));
	if (!slice_equal(p.id, e->service->id))
		p.given_id = e->service->id;
	p.updated = sharing_service_find(s, arena, p.node, p.id);
	p.former = sharing_service_find(s, arena, e->former_node, e->former_id);
	if (p.former == nullptr || p.former == p.updated)
		p.former = overtaker_find(s, arena, e);
	return (p);
}

struct placement
placement_of_instance(const struct state *s, struct arena *arena,
    const struct shared_entry *e, struct row *row)
{
	const struct shared_record *record = sharing_record_of(s, arena, row);

	return ((struct placement){ .node = sharing_record_node(record),
	    .id = SERVICE_OF(row)->id,
	    .given_id = record->given_id,
	    .owner = record->owner,
	    .name = SERVICE_OF(row)->name,
	    .address = SERVICE_OF(row)->address,
	    .updated = row,
	    .is_old = e->node.size == 0 });
}

/* A hold and a probe of the port are about the former address. */
struct shared_entry
placement_carried(const struct state *s, struct arena *arena,
    const struct placement *p, const struct shared_entry *e)
{
	struct shared_entry carried = *e;
	struct shared_instance former = {};

	if (p->former != nullptr)
		former = sharing_instance_of(s, arena,
		    sharing_node_of(p->former), sharing_id_of(p->former));
	carried.checks.items = former.checks.items;
	carried.checks.count = 0;
	for (size_t i = 0; i < former.checks.count; i++) {
		struct shared_check c = former.checks.items[i];
		struct slice id = slice_or(c.given_id, c.check.check_id), named;

		if (slice_starts_with(id, SLICE(SHARED_HOLD_PREFIX)) ||
		    slice_starts_with(id, SLICE(SHARED_PORT_PREFIX)))
			continue;
		if (maintenance_id_parse(id, &named) &&
		    slice_equal_fold(named, former.id))
			id = replicas_maintenance_id(arena, e->service->id);
		c.check.check_id = id;
		if (c.type != nullptr) {
			c.check.status = CRITICAL;
			c.check.output = SLICE("");
		}
		carried.checks.items[carried.checks.count++] = c;
	}
	return (carried);
}

/* --- Checks. --- */

static bool
is_of(const struct placement *p, const struct row *check)
{
	return (slice_equal_fold(CHECK_OF(check)->node, p->node) &&
		slice_equal_fold(CHECK_OF(check)->service_id, p->id));
}

struct row *
placement_rival(const struct state *s, struct arena *arena,
    const struct placement *p, const struct shared_check *c)
{
	const struct shared_caller anybody = {};
	struct slice id = c->check.check_id;
	bool is_on_machine = shared_node_is_of_machine(p->node);
	const struct shared_record *held;
	struct row *row;

	if (p->is_old)
		return (old_entries_rival(s, arena, p, c));
	if (!is_on_machine && (c->type == nullptr || c->type->ttl.ns <= 0))
		return (nullptr);
	row = p->owner.size > 0
		  ? replicas_own(s, arena, TABLE_CHECKS, id, p->owner)
		  : replicas_unowned(s, arena, TABLE_CHECKS, id, &anybody);
	if (row == nullptr || is_of(p, row) ||
	    (held = sharing_record_of(s, arena, row)) == nullptr)
		return (nullptr);
	if (is_on_machine && slice_equal(held->owner, p->owner))
		return (row);
	return (place_shares_heartbeats(p, c, held) ? row : nullptr);
}

bool
placement_takes_check_id(const struct state *s, struct arena *arena,
    const struct placement *p, const struct shared_check *c)
{
	const struct shared_record *held;
	const struct row *holder;

	if (p->is_old)
		return (old_entries_takes_check_id(s, arena, p, c));
	if (shared_node_is_of_machine(p->node))
		return (true);
	holder = sharing_check_find(s, arena, p->node, c->check.check_id);
	return (holder == nullptr || is_of(p, holder) ||
		(held = sharing_record_of(s, arena, holder)) == nullptr ||
		place_shares_heartbeats(p, c, held));
}
