/*
 * A simulated disk for store.h, which keeps only what was synced. Nothing
 * happens on its own: the simulation decides when the disk has finished, and
 * whether it failed.
 */
#ifndef TESTS_SIM_STORE_MEM_H
#define TESTS_SIM_STORE_MEM_H

#include "raftd/store/store.h"

/* What is left after a crash. */
struct disk {
	uint64_t term;
	struct raft_name vote;
	uint64_t log_id;
	bool is_incomplete;
	struct log_end owed;
	struct batch **entries; /* owned; one entry each */
	size_t count, capacity;
	struct snapshot snapshot; /* the newest */
	struct snapshot older;
	/* Damage, which nobody need have found yet. */
	uint64_t bad_index; /* 0: none */
	bool has_bad_snapshot;
	bool is_marked; /* as damaged, perhaps after a read error that has
			   passed */
};

void disk_init(struct disk *);
void disk_deinit(struct disk *);
/* Returns NULL if the disk does not have this entry. */
const struct entry *disk_entry(const struct disk *, uint64_t index);
uint64_t disk_last_index(const struct disk *);
/* Lose the entries from `from` on, and the snapshot if it covers that one. The
 * store notices it, as the real one does at its start. */
void disk_damage(struct disk *, uint64_t from);
bool disk_is_spoiled(const struct disk *);
/* Keep what is intact of a spoiled or marked disk, as salvage.c does. */
void disk_salvage(struct disk *);
/* Delete all entries and snapshots, as store_empty() does. */
void disk_empty(struct disk *, struct debt);

/* Open a store on a disk, which must outlive it. */
struct store *store_mem_open(struct disk *);
/* Begin all queued work; returns false if there is none. */
bool store_mem_begin(struct store *);
/* End that work with success or failure; store_next() has the results. */
void store_mem_end(struct store *, bool is_failure);

#endif
