/*
 * Converts between virtual addresses and their numbers. A number is the offset
 * of an address from 240.0.0.0, as in Consul's snapshots.
 *
 * Tests  tests/catalogd/virtual_ips_test.c
 */
#ifndef COMMON_VIRTUAL_IP_H
#define COMMON_VIRTUAL_IP_H

#include "common/base/arena.h"
#include "common/base/err.h"

/* The last number that is assigned. The next is the broadcast address. */
#define VIRTUAL_IP_NUMBER_MAX 0x0ffffffe
#define VIRTUAL_IP_MANUAL_MAX 64 /* for one service */

struct slice virtual_ip_text(uint64_t number, struct arena *);
/* Returns false unless the text is an address in 240.0.0.0/4. */
bool virtual_ip_parse(struct slice, uint64_t *number);
/* Returns the canonical text of an address that a service may claim for itself.
 * It is empty if this is no IP address, or one in 240.0.0.0/4. */
struct slice virtual_ip_claimable(struct slice, struct arena *);
/* Check the manual addresses of a service. The list is replaced by one that has
 * their canonical texts, sorted and each once. */
MUST_CHECK enum err virtual_ip_check_manual(
    struct slice_list *, struct arena *, struct buf *why);

#endif
