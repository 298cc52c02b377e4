/*
 * Any bytes as log entries: afterwards the state can still be written as a
 * snapshot and read again, and a refused entry changes nothing. A twin that is
 * restored from its own snapshot now and then has the same digest. A restore of
 * a backup keeps the enrolled machines and the shared instances.
 *
 * Input  entries, each after its size as a big-endian u16. Three texts stand
 *        for other steps: "backup" saves the state, "found" starts a new
 *        cluster, and "restore" restores the last backup
 *
 * Decoder  catalogd/core/acl/acl.c catalogd/core/acl/acl_fsm.c
 * Decoder  catalogd/core/catalog/check.c catalogd/core/catalog/coordinate.c
 * Decoder  catalogd/core/catalog/kv.c catalogd/core/catalog/node.c
 * Decoder  catalogd/core/catalog/queries.c catalogd/core/catalog/safeguard.c
 * Decoder  catalogd/core/catalog/service.c catalogd/core/catalog/session.c
 * Decoder  catalogd/core/catalog/traffic_mark.c
 * Decoder  catalogd/core/enroll/enrollment.c
 * Decoder  catalogd/core/enroll/trust.c catalogd/core/fsm/fsm.c
 * Decoder  catalogd/core/fsm/loadable.c catalogd/core/fsm/txn.c
 * Decoder  catalogd/core/mesh/ca.c catalogd/core/mesh/entries.c
 * Decoder  catalogd/core/mesh/federation.c
 * Decoder  catalogd/core/mesh/intention_entries.c
 * Decoder  catalogd/core/mesh/intentions.c catalogd/core/mesh/manual_ips.c
 * Decoder  catalogd/core/mesh/virtual_ips.c catalogd/core/mesh/virtual_names.c
 * Decoder  catalogd/core/restore/restore_ancestry.c
 * Decoder  catalogd/core/restore/restore_machines.c
 * Decoder  catalogd/core/restore/restore_shared.c
 * Decoder  catalogd/core/sharing/earlier.c catalogd/core/sharing/old_entries.c
 * Decoder  catalogd/core/sharing/placement.c catalogd/core/sharing/replicas.c
 * Decoder  catalogd/core/sharing/shared_*.c catalogd/core/sharing/sharing.c
 * Decoder  catalogd/core/store/entry_stamp.c
 * Links    catalogd/core/
 */
#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "catalogd/core/changelog/changelog.h"
#include "catalogd/core/enroll/enrollment.h"
#include "catalogd/core/enroll/trust.h"
#include "catalogd/core/fsm/loadable.h"
#include "catalogd/core/fsm/snapshot.h"
#include "catalogd/core/restore/restore_machines.h"
#include "catalogd/core/restore/restore_shared.h"
#include "catalogd/core/restore/restore_virtual_ips.h"
#include "catalogd/core/sharing/sharing.h"
#include "catalogd/core/store/entry_stamp.h"
#include "common/codec/msgpack.h"
#include "tests/catalogd/twin.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);
size_t LLVMFuzzerCustomCrossOver(const uint8_t *, size_t, const uint8_t *,
    size_t, uint8_t *, size_t, unsigned);

struct cluster {
	struct state state, twin;
	uint64_t index; /* of the last entry */
	struct buf backup;
	bool is_own_backup; /* no cluster was founded since */
};

static void
write_out(const struct state *s, struct buf *bytes)
{
	struct snapshot *snap = snapshot_take(s);

	snapshot_put_changelog(snap);
	while (snapshot_write(snap, 4096, bytes))
		;
	snapshot_free(snap);
}

/* A snapshot of the state can be read again, and gives every table as many
 * rows. */
static void
round_trip(const struct state *s)
{
	struct buf bytes = {}, why = {};
	struct snapshot_load load;
	struct state again;
	enum err err;

	write_out(s, &bytes);
	state_init(&again);
	snapshot_load_init(&load, &again);
	err = snapshot_load_piece(&load, buf_slice(&bytes), true, &why);
	assert(err == ERR_OK);
	assert(!load.changelog.has_failed);
	for (size_t i = 0; i < TABLE_COUNT; i++)
		assert(state_count(&again, i) == state_count(s, i));
	snapshot_load_deinit(&load);
	state_deinit(&again);
	buf_deinit(&bytes);
	buf_deinit(&why);
}

/* Returns whether the leader would propose an entry. */
static bool
entry_judge(struct slice entry)
{
	return (entry.size > 0 && entry_is_loadable(entry));
}

static void
entry_apply(struct cluster *c, struct slice entry)
{
	struct fsm_result result = {};
	bool is_proposed = entry_judge(entry);
	enum err err = fsm_apply(&c->state, ++c->index, entry, &result);
	struct write_stamp stamp;

	assert(err != ERR_INVALID || !is_proposed);
	if (err != ERR_OK || result.is_refused)
		assert(c->state.change_count == 0);
	if (!stamp_of_entry(entry, &stamp, &(struct lineage){}))
		stamp = (struct write_stamp){};
	changelog_note(&c->state, &stamp);
	twin_follow(&c->twin, c->index, entry);
	fsm_result_deinit(&result);
}

static void
states_begin(struct cluster *c)
{
	state_init(&c->state);
	state_init(&c->twin);
}

/* Check both states, and free them. */
static void
states_end(struct cluster *c)
{
	assert(digests_are_equal(&c->state, &c->twin));
	state_deinit(&c->twin);
	round_trip(&c->state);
	state_deinit(&c->state);
}

/* --- Restores. --- */

static void
machines_check(const struct state *present, const struct state *restored)
{
	struct row *row;

	STATE_EACH(present, ORDER_MACHINES, SLICE(""), row) {
		const struct row *kept = state_find_same(restored, row);

		assert(kept != NULL);
		assert(slice_equal(
		    MACHINE_OF(kept)->digest, MACHINE_OF(row)->digest));
		assert(MACHINE_OF(kept)->is_removed ==
		       MACHINE_OF(row)->is_removed);
	}
	assert(state_count(restored, TABLE_JOIN_TOKENS) ==
	       state_count(present, TABLE_JOIN_TOKENS));
	if (trust_of(present) == NULL)
		assert(trust_of(restored) == NULL);
	else
		assert(trust_of(restored)->serial == trust_of(present)->serial);
}

/* A server can load the amended records, and they have the present machines. */
static void
machines_keep(
    const struct state *present, struct state *restored, struct buf *lines)
{
	const struct belonging belonging = { present, restored,
		.is_primary = true };
	struct buf records = {};
	struct state loaded;
	uint64_t next = 0;

	restore_machines_keep(&belonging, lines);
	pack_map(&records, 0); /* the header */
	do
		next = restore_machines_write(restored, next, 256, &records);
	while (next != 0);
	twin_load(&loaded, buf_slice(&records));
	machines_check(present, &loaded);
	state_deinit(&loaded);
	buf_deinit(&records);
}

static void
instances_check(const struct state *present, struct state *restored)
{
	struct arena *arena = &restored->arena;
	struct row *row;

	STATE_EACH(present, ORDER_SERVICES, SLICE(""), row) {
		const struct service_row *service = SERVICE_OF(row);
		const struct row *kept;

		if (sharing_service_find(
			present, arena, service->node, service->id) != row)
			continue;
		kept = sharing_service_find(
		    restored, arena, service->node, service->id);
		assert(kept != NULL);
		assert(
		    slice_equal(SERVICE_OF(kept)->address, service->address));
	}
}

/* Amend the backup as the leader does, and let both servers load the result. */
static void
backup_restore(struct cluster *c)
{
	struct state restored;
	const struct running running = { &c->state, &restored,
		.is_own = c->is_own_backup };
	const struct virtual_restore addresses = { .present = &c->state,
		.restored = &restored };
	struct buf lines = {};

	twin_load(&restored, buf_slice(&c->backup));
	if (restore_machines_applies(&c->state))
		machines_keep(&c->state, &restored, &lines);
	if (restore_shared_applies(&running))
		restore_shared_keep(&running, &lines);
	if (restore_virtual_ips_applies(&addresses))
		restore_virtual_ips_amend(&addresses, c->index + 1, &lines);
	instances_check(&c->state, &restored);
	states_end(c);
	twin_restore(&c->state, &restored);
	twin_restore(&c->twin, &restored);
	c->index = MAX(c->index + 1, c->state.index);
	state_deinit(&restored);
	buf_deinit(&lines);
}

/* --- The input. --- */

static struct slice
step_read(struct reader *from)
{
	size_t wanted = read_be16(from);

	return (read_bytes(from, MIN(wanted, from->rest.size)));
}

static void
step_take(struct cluster *c, struct slice step)
{
	if (slice_is(step, "backup")) {
		buf_reset(&c->backup);
		write_out(&c->state, &c->backup);
		c->is_own_backup = true;
	} else if (slice_is(step, "found")) {
		states_end(c);
		states_begin(c);
		c->is_own_backup = false;
	} else if (slice_is(step, "restore") && c->backup.size > 0) {
		backup_restore(c);
	} else {
		entry_apply(c, step);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct reader from = reader(slice(data, size));
	struct cluster c = {};

	states_begin(&c);
	while (from.rest.size > 2)
		step_take(&c, step_read(&from));
	states_end(&c);
	buf_deinit(&c.backup);
	return (0);
}

/* Returns a random offset at which a step begins or the input ends. */
static size_t
boundary_choose(struct slice input, unsigned *seed)
{
	struct reader from = reader(input);
	size_t chosen = 0;

	for (int count = 2; from.rest.size > 0; count++) {
		step_read(&from);
		if (rand_r(seed) % count == 0)
			chosen = input.size - from.rest.size;
	}
	return (chosen);
}

/* Join the first steps of one input to the last steps of another. libFuzzer
 * itself cuts inside of entries, so it rarely finds a new order of them. */
size_t
LLVMFuzzerCustomCrossOver(const uint8_t *first, size_t first_size,
    const uint8_t *second, size_t second_size, uint8_t *out, size_t size_max,
    unsigned seed)
{
	size_t end = boundary_choose(slice(first, first_size), &seed);
	size_t start = boundary_choose(slice(second, second_size), &seed);
	size_t size = end + second_size - start;

	if (size == 0 || size > size_max)
		return (0);
	memcpy(out, first, end);
	memcpy(out + end, second + start, second_size - start);
	return (size);
}
