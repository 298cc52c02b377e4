/*
 * Translates the records of virtual addresses between Consul's form and ours.
 *
 * Consul's records come first in its snapshots, and only later ones show
 * whether a proxy is transparent. So they are collected, and written last.
 *
 * Memory  the collected records, up to RECORD_BYTES_MAX
 * Source  docs/internals/formats.md, "Virtual addresses"
 * Tests   tests/system/snapshot/virtual_restore_test.py,
 *         tests/fuzz/snapshot_fuzz.c
 */
#ifndef COMMON_VIRTUAL_RECORDS_H
#define COMMON_VIRTUAL_RECORDS_H

#include "records.h"

/* Consul's types of records. */
#define RECORD_METADATA	  31
#define RECORD_VIRTUAL_IP 32
#define RECORD_FREE_IP	  33 /* or the counter */

/* Starts zeroed. */
struct virtual_records {
	struct arena arena; /* of names and manual addresses */
	struct buf rows;
	size_t size; /* of the records that `rows` comes from */
	size_t service_count, free_count;
	uint64_t counter; /* the highest number of all records */
	bool has_manual;
};

void virtual_records_deinit(struct virtual_records *);
/* Collect one of Consul's records. Returns false if it has another type, or if
 * we cannot keep its address, such as that of a peer's service. */
bool virtual_records_add(struct virtual_records *, const struct record *);
/* Append our records for the collected ones. If services share an address, the
 * oldest keeps it, and `lines` tells the user of the others. */
void virtual_records_write(
    struct virtual_records *, struct buf *out, struct buf *lines);

/* Append Consul's records for one of ours. Returns false if that is corrupt. */
bool virtual_record_for_consul(const struct record *, struct buf *out);
/* Returns whether a record is a proxy or an entry with the transparent mode. */
bool record_is_transparent(const struct record *);

#endif
