/* Describes a snapshot, in raft.db and in InstallSnapshot. Its state.bin is a
 * file (raftd/store/snapshot.h). */
#ifndef RAFTD_SNAPSHOT_META_H
#define RAFTD_SNAPSHOT_META_H

#include "raftd/core/membership.h"

#define SNAPSHOT_NAME_MAX 96

struct snapshot {
	char name[SNAPSHOT_NAME_MAX]; /* TERM-INDEX-MS; "" is none */
	/* The name under which it was written, if that is another; or "". */
	char draft[SNAPSHOT_NAME_MAX];
	uint64_t index;
	uint64_t term;
	uint64_t membership_index;
	struct membership membership;
	uint64_t size; /* bytes of state.bin */
	uint64_t crc;  /* CRC-64 of it */
};

#endif
