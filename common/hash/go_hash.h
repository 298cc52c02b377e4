/*
 * Hashes of Go values, as Consul computes those that it shows to clients.
 *
 * A struct is the XOR of the hash of its type's name and of its fields; a map
 * is the XOR of its fields; a list is folded by go_hash_pair(), from 0.
 *
 * Source  mitchellh/hashstructure, with FNV-1
 * Tests   tests/compat/chain.py, tests/compat/http_api.py
 */
#ifndef COMMON_GO_HASH_H
#define COMMON_GO_HASH_H

#include "common/base/bytes.h"

uint64_t go_hash_text(struct slice);
/* For an integer, or the bits of a float. nil counts as 0. */
uint64_t go_hash_number(uint64_t);
uint64_t go_hash_bool(bool);
/* Combine two hashes so that their order matters. */
uint64_t go_hash_pair(uint64_t first, uint64_t second);
uint64_t go_hash_field(struct slice name, uint64_t value_hash);

#endif
