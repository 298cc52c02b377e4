/*
 * Proves that a snapshot file can be restored, without a cluster: a confined
 * catalogd converts and loads its records as the leader would.
 *
 * Tests  tests/system/snapshot/backup_proof_test.py
 */
#ifndef PROCONSUL_SNAPSHOT_PROOF_H
#define PROCONSUL_SNAPSHOT_PROOF_H

#include <stdio.h>

#include "common/base/clock.h"

struct run;

enum proof_result {
	PROOF_LOADED,
	PROOF_BAD,
	PROOF_UNKNOWN, /* the file may be good or bad */
};

struct proof {
	enum proof_result result;
	/* For PROOF_BAD: Consul or a later release may restore the file. */
	bool is_foreign;
	uint64_t count;	    /* of records, for PROOF_LOADED */
	const char *reason; /* for the others; lent by the run */
};

/* Returns the MiB that a proof can use without endangering a server on this
 * machine, at least 1. */
uint64_t snapshot_proof_spare_mib(void);
/* Read a file, whose checksums are known to be right, from its start. */
struct proof snapshot_prove(
    struct run *, FILE *, uint64_t cap_mib, struct instant deadline);
/* Print the line that says what was checked. */
void snapshot_proof_print(const struct proof *, FILE *to);

#endif
