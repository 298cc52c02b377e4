/*
 * Finds the hostnames and paths in an entry that are accepted, but are spelled
 * so that they miss the requests that are meant. None of them is refused or
 * corrected, because that would stall a controller or change the routing.
 *
 * Ownership  results are in the arena; each sentence gives the right spelling
 * Limits     a list has at most MESH_WARNINGS_MAX sentences
 * Tests      tests/system/mesh/api_spelling_test.py
 */
#ifndef COMMON_ENTRY_SPELLING_H
#define COMMON_ENTRY_SPELLING_H

#include "common/base/arena.h"
#include "common/base/bytes.h"

/* The event in the log, also for entry_cut_weights(). */
#define ENTRY_SPELLING_LOG "Value in a configuration entry is misspelled"

struct config_entry;

/* Check the hostnames and paths of an http-route, the hostnames of an
 * api-gateway, and the addresses of a Destination. */
struct slice_list entry_misspellings(
    const struct config_entry *, struct arena *);
/* Check only the addresses of a Destination. */
struct slice_list entry_misspelled_addresses(struct slice_list, struct arena *);

#endif
