/* Judges the meta.json of an archive; see restorable.h. */
#include <inttypes.h>

#include "common/model/raft_types.h"
#include "restorable.h"

/* The only version of snapshots so far. */
#define STATE_VERSION_MAX 1

/* hashicorp/raft checks version and size, too. */
bool
restorable_check(const struct archive_meta *meta,
    const struct archive_reader *archive, struct buf *why)
{
	uint64_t size = archive_reader_state_size(archive);

	if (meta->version < 0 || meta->version > STATE_VERSION_MAX)
		return (FAIL(why, false,
		    "unsupported snapshot version %" PRId64, meta->version));
	if (meta->size < 0 || (uint64_t)meta->size != size)
		return (FAIL(why, false,
		    "failed to write snapshot, size didn't match (%" PRIu64
		    " != %" PRId64 ")",
		    size, meta->size));
	if (meta->index > UINT64_MAX / 4)
		return (FAIL(why, false,
		    "the snapshot's Raft index is too high to be valid"));
	if (size == 0)
		return (FAIL(why, false, "the snapshot contains no data"));
	return (true);
}
