/*
 * Any bytes as log entries: afterwards the state can still be written as a
 * snapshot and read again, and a refused entry changes nothing. A twin that is
 * restored from its own snapshot now and then has the same digest.
 *
 * Input  entries, each after its size as a big-endian u16
 *
 * Links    catalogd/core/
 */
#include <assert.h>

#include "catalogd/core/changelog.h"
#include "catalogd/core/snapshot.h"
#include "catalogd/core/stamp.h"
#include "tests/catalogd/twin.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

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
	struct buf bytes = { 0 }, why = { 0 };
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

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct reader from = reader(slice(data, size));
	struct fsm_result result = { 0 };
	uint64_t index = 1;
	struct state s, twin;

	state_init(&s);
	state_init(&twin);
	while (from.rest.size > 2 && !from.has_failed) {
		size_t wanted = read_be16(&from);
		struct slice entry = read_bytes(
		    &from, wanted < from.rest.size ? wanted : from.rest.size);
		enum err err = fsm_apply(&s, index++, entry, &result);
		struct write_stamp stamp;

		if (err != ERR_OK || result.is_refused)
			assert(s.change_count == 0);
		if (!stamp_of_entry(entry, &stamp, &(struct lineage){ 0 }))
			stamp = (struct write_stamp){ 0 };
		changelog_note(&s, &stamp);
		twin_follow(&twin, index - 1, entry);
	}
	assert(digests_are_equal(&s, &twin));
	state_deinit(&twin);
	round_trip(&s);
	fsm_result_deinit(&result);
	state_deinit(&s);
	return (0);
}
