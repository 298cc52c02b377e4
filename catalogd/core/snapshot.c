/* Writing state.bin; see snapshot.h. */
#include <assert.h>
#include <stdlib.h>

#include "check.h"
#include "common/base/xmalloc.h"
#include "common/codec/msgpack.h"
#include "common/model/fsm_kinds.h"
#include "coordinate.h"
#include "fsm.h"
#include "service.h"
#include "snapshot.h"
#include "stamp.h"

/* The orders whose rows are written, one after the other. The first three
 * repeat: each node is followed by its services and checks. */
static const enum order sequence[] = { ORDER_NODES, ORDER_SERVICES,
	ORDER_CHECKS, ORDER_COORDINATES, ORDER_SESSIONS, ORDER_TOKENS,
	ORDER_POLICIES, ORDER_ROLES, ORDER_BINDING_RULES, ORDER_AUTH_METHODS,
	ORDER_KV, ORDER_TOMBSTONES, ORDER_QUERIES, ORDER_AUTOPILOT, ORDER_CA,
	ORDER_INTENTIONS, ORDER_ENTRIES, ORDER_WITHDRAWALS, ORDER_SAFEGUARDS,
	ORDER_KEPT, ORDER_INDEXES };
#define STAGES	    COUNT_OF(sequence)
#define NODE_STAGES 3

struct snapshot {
	struct state state; /* a copy */
	size_t stage;	    /* the position in `sequence` */
	struct btree_cursor cursors[STAGES];
	size_t rows_left;
	const struct row *node; /* the last node written */
	bool has_head;
	bool has_tail;
	bool has_changes_left;
	bool has_passes;
	struct changelog_writer changelog;
	struct buf delays;  /* encoded lock-delays for the header, or empty */
	struct buf tail;    /* the last record: incomplete entries */
	struct arena arena; /* of the record being written */
};

/* --- Taking. --- */

struct snapshot *
snapshot_take(const struct state *s)
{
	struct snapshot *snap = xcalloc(1, sizeof(*snap));

	state_init_copy(&snap->state, s);
	for (size_t stage = 0; stage < STAGES; stage++)
		snap->rows_left += btree_count(&s->orders[sequence[stage]]);
	buf_put_u8(&snap->tail, FSM_CHUNKING);
	pieces_write(&s->pieces, &snap->tail);
	arena_init(&snap->arena);
	return (snap);
}

struct state *
snapshot_state(struct snapshot *snap)
{
	return (&snap->state);
}

void
snapshot_put_delays(
    struct snapshot *snap, const struct lock_delays *delays, struct instant now)
{
	assert(!snap->has_head);
	buf_reset(&snap->delays);
	if (lock_delays_write(delays, now, &snap->delays) == 0)
		buf_reset(&snap->delays);
}

void
snapshot_put_changelog(struct snapshot *snap)
{
	assert(!snap->has_head);
	snap->has_changes_left = true;
}

void
snapshot_put_passes(struct snapshot *snap)
{
	assert(!snap->has_head);
	snap->has_passes = true;
}

void
snapshot_free(struct snapshot *snap)
{
	if (snap == NULL)
		return;
	state_deinit(&snap->state);
	arena_deinit(&snap->arena);
	buf_deinit(&snap->delays);
	buf_deinit(&snap->tail);
	free(snap);
}

/* --- Writing: one function for each table. --- */

typedef void write_fn(struct snapshot *, struct row *, struct buf *);

static void
record_write(enum fsm_type type, const struct type *shape, const void *record,
    struct buf *out)
{
	buf_put_u8(out, (uint8_t)type);
	type_encode(shape, record, out);
}

static struct register_request
node_register(const struct node *node)
{
	return ((struct register_request){
	    .id = node->id,
	    .node = node->node,
	    .address = node->address,
	    .datacenter = node->datacenter,
	    .tagged_addresses = node->tagged_addresses,
	    .node_meta = node->meta,
	    .indexes = node->indexes,
	});
}

static void
write_node(struct snapshot *snap, struct row *row, struct buf *out)
{
	const struct register_request r = node_register(NODE_OF(row));

	snap->node = row;
	record_write(FSM_REGISTER, &register_request_type, &r, out);
}

static void
write_service(struct snapshot *snap, struct row *row, struct buf *out)
{
	struct register_request r = node_register(NODE_OF(snap->node));
	struct node_service service;

	assert(
	    slice_equal_fold(SERVICE_OF(row)->node, NODE_OF(snap->node)->node));
	service_to_node_service(SERVICE_OF(row), &snap->arena, &service);
	r.service = &service;
	record_write(FSM_REGISTER, &register_request_type, &r, out);
}

static void
write_check(struct snapshot *snap, struct row *row, struct buf *out)
{
	struct register_request r = node_register(NODE_OF(snap->node));
	struct health_check check;

	assert(
	    slice_equal_fold(CHECK_OF(row)->node, NODE_OF(snap->node)->node));
	check_to_health_check(CHECK_OF(row), &snap->arena, &check);
	check.has_passed = snap->has_passes && CHECK_OF(row)->has_passed &&
			   slice_is(check.status, "critical");
	r.check = &check;
	record_write(FSM_REGISTER, &register_request_type, &r, out);
}

static void
write_session(struct snapshot *snap UNUSED, struct row *row, struct buf *out)
{
	record_write(FSM_SESSION, &session_type, SESSION_OF(row), out);
}

static void
write_kv(struct snapshot *snap UNUSED, struct row *row, struct buf *out)
{
	record_write(FSM_KVS, &dir_entry_type, KV_OF(row), out);
}

static void
write_tombstone(struct snapshot *snap UNUSED, struct row *row, struct buf *out)
{
	const struct dir_entry entry = {
		.key = TOMBSTONE_OF(row)->key,
		.indexes = { .modify_index = TOMBSTONE_OF(row)->index },
	};

	record_write(FSM_TOMBSTONE, &dir_entry_type, &entry, out);
}

/* Each coordinate is an array with one item, as in Consul. */
static void
write_coordinate(struct snapshot *snap, struct row *row, struct buf *out)
{
	struct coordinate one;
	const struct coordinates record = { .value = { &one, 1 } };

	coordinate_of_row(COORDINATE_OF(row), &snap->arena, &one);
	record_write(FSM_COORDINATES, &coordinates_type, &record, out);
}

static void
write_intention(struct snapshot *snap UNUSED, struct row *row, struct buf *out)
{
	record_write(FSM_INTENTION, &intention_type, INTENTION_OF(row), out);
}

static void
write_query(struct snapshot *snap UNUSED, struct row *row, struct buf *out)
{
	record_write(FSM_QUERY, &prepared_query_type, QUERY_OF(row), out);
}

static void
write_entry(struct snapshot *snap UNUSED, struct row *row, struct buf *out)
{
	const struct config_entry_request r = { .entry = *ENTRY_OF(row) };

	record_write(FSM_CONFIG_ENTRY, &config_entry_request_type, &r, out);
}

static void
write_withdrawal(struct snapshot *snap UNUSED, struct row *row, struct buf *out)
{
	record_write(FSM_WITHDRAWAL, &withdrawal_type, WITHDRAWAL_OF(row), out);
}

static void
write_safeguard(struct snapshot *snap UNUSED, struct row *row, struct buf *out)
{
	record_write(FSM_SAFEGUARD, &safeguard_type, SAFEGUARD_OF(row), out);
}

static void
write_autopilot(struct snapshot *snap UNUSED, struct row *row, struct buf *out)
{
	record_write(
	    FSM_AUTOPILOT, &autopilot_config_type, AUTOPILOT_OF(row), out);
}

static void
write_ca(struct snapshot *snap UNUSED, struct row *row, struct buf *out)
{
	const struct ca_row *ca = CA_OF(row);

	record_write(ca->type, fsm_kind_of(ca->type).record, &ca->object, out);
}

static void
write_acl(struct snapshot *snap UNUSED, struct row *row, struct buf *out)
{
	const struct acl_kind_row *kind = &acl_kinds[ACL_KIND_OF(row)];

	record_write(kind->set_entry, kind->type, ACL_OF(row), out);
}

static void
write_index(struct snapshot *snap UNUSED, struct row *row, struct buf *out)
{
	const struct index_entry entry = {
		.key = INDEX_OF(row)->name,
		.value = INDEX_OF(row)->value,
	};

	record_write(FSM_INDEX, &index_entry_type, &entry, out);
}

static void
write_kept(struct snapshot *snap UNUSED, struct row *row, struct buf *out)
{
	buf_put_slice(out, KEPT_OF(row)->record);
}

static write_fn *const writers[TABLE_COUNT] = {
	[TABLE_NODES] = write_node,
	[TABLE_SERVICES] = write_service,
	[TABLE_CHECKS] = write_check,
	[TABLE_KV] = write_kv,
	[TABLE_TOMBSTONES] = write_tombstone,
	[TABLE_SESSIONS] = write_session,
	[TABLE_COORDINATES] = write_coordinate,
	[TABLE_INTENTIONS] = write_intention,
	[TABLE_CA] = write_ca,
	[TABLE_QUERIES] = write_query,
	[TABLE_ENTRIES] = write_entry,
	[TABLE_WITHDRAWALS] = write_withdrawal,
	[TABLE_SAFEGUARDS] = write_safeguard,
	[TABLE_AUTOPILOT] = write_autopilot,
	[TABLE_ACL_TOKENS... TABLE_ACL_AUTH_METHODS] = write_acl,
	[TABLE_INDEXES] = write_index,
	[TABLE_KEPT] = write_kept,
};

static void
write_head(struct snapshot *snap, struct buf *out)
{
	const struct changelog *log = &snap->state.log;

	snap->has_head = true;
	pack_map(out, 1U + (log->identity != 0) + (snap->delays.size > 0));
	pack_text(out, "LastIndex");
	pack_uint(out, snap->state.index);
	if (log->identity != 0) {
		pack_text(out, LINEAGE_FIELD);
		lineage_pack(out, (struct lineage){ log->identity, log->end });
	}
	if (snap->delays.size == 0)
		return;
	pack_text(out, "LockDelays");
	buf_put_slice(out, buf_slice(&snap->delays));
}

/* Incomplete log entries at the time of the snapshot. */
static void
write_tail(struct snapshot *snap, struct buf *out)
{
	snap->has_tail = true;
	buf_put_slice(out, buf_slice(&snap->tail));
}

/* Returns the next row to write; there must be one. */
static struct row *
row_next(struct snapshot *snap)
{
	struct row *row = NULL;

	while (row == NULL) {
		size_t stage = snap->stage;
		bool is_of_node = stage > 0 && stage < NODE_STAGES;

		assert(stage < STAGES);
		row = state_step(&snap->state, sequence[stage],
		    is_of_node ? snap->node->keys[0] : SLICE(""),
		    &snap->cursors[stage]);
		if (stage == 0) {
			snap->stage = row != NULL ? 1 : NODE_STAGES;
		} else if (row == NULL) {
			snap->cursors[stage].depth = 0;
			snap->stage = stage + 1 == NODE_STAGES ? 0 : stage + 1;
		}
	}
	snap->rows_left--;
	return (row);
}

bool
snapshot_write(struct snapshot *snap, size_t size, struct buf *out)
{
	size_t end = out->size + size;

	if (!snap->has_head)
		write_head(snap, out);
	while (snap->rows_left > 0 && out->size < end) {
		struct row *row = row_next(snap);

		arena_reset(&snap->arena);
		writers[row->table](snap, row, out);
	}
	while (snap->has_changes_left && out->size < end)
		snap->has_changes_left =
		    changelog_write(&snap->changelog, &snap->state, out);
	if (snap->rows_left > 0 || snap->has_changes_left)
		return (true);
	if (!snap->has_tail)
		write_tail(snap, out);
	return (false);
}
