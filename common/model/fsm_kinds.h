/*
 * The types of Consul's log entries and snapshot records, and which of them
 * catalogd understands. raftd looks them up before it takes over Consul's log.
 *
 * Source  docs/consul/raft.md 6
 * Tests   tests/catalogd/fsm_kinds_test.c
 */
#ifndef COMMON_FSM_KINDS_H
#define COMMON_FSM_KINDS_H

#include "common/codec/type.h"

struct fsm_kind {
	const char *name;
	/* The structs that catalogd decodes; NULL if it has none. */
	const struct type *entry;
	const struct type *record;
	bool is_record_taken; /* accepted even if `record` is NULL */
	bool is_entry_taken;  /* accepted even if `entry` is NULL */
};

/* Look up the first byte of an entry or of a record. */
struct fsm_kind fsm_kind_of(uint8_t first);

#endif
