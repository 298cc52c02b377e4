/*
 * The table of the virtual addresses at which transparent proxies reach
 * services. Names are matched in any case.
 *
 * The table is empty until the first use: a mode "transparent", or a manual
 * address. From then on it has a counter, and a row for each service that
 * something refers to (virtual_names.h). Each new row takes the next number.
 * Unlike Consul, we never use a number again, since a caller that has cached
 * the address would reach the wrong service. When the numbers have run out, a
 * new service gets none.
 *
 * When nothing refers to a service any more, its row turns idle. It loses its
 * manual addresses, but keeps the number in case the service comes back.
 *
 * Proxies and native instances have the address of their destination among
 * their tagged addresses, as TAG_VIRTUAL_IP.
 *
 * Ownership  rows are lent until the state changes
 * Tests      tests/catalogd/virtual_ips_test.c
 */
#ifndef CATALOGD_VIRTUAL_IPS_H
#define CATALOGD_VIRTUAL_IPS_H

#include "catalogd/core/store/state.h"
#include "common/model/mesh/virtual_types.h"

/* Nobody can delete an idle row, so their number and size are bounded. The
 * oldest goes first, and one with a longer name is not kept at all. */
#define VIRTUAL_IDLE_MAX	    4096
#define VIRTUAL_IDLE_NAME_BYTES_MAX 256

#define INDEX_VIRTUAL_IPS table_index_name(TABLE_VIRTUAL_IPS)
#define VIRTUAL_IP_OF(r) \
	((const struct virtual_ip *)row_object(r, TABLE_VIRTUAL_IPS))

bool virtual_ips_are_on(const struct state *);
/* Returns the highest number that was ever assigned, or 0. */
uint64_t virtual_ips_counter(const struct state *);
/* Returns the prefix length of the reserved block (virtual_ip.h). */
int virtual_ips_block(const struct state *);
/* These two return a row, which may be idle, or NULL. */
const struct virtual_ip *virtual_ip_find(
    const struct state *, struct arena *, struct slice service);
const struct virtual_ip *virtual_ip_at(
    const struct state *, struct arena *, uint64_t number);
/* Returns whether some mode is transparent. It reads all instances. */
bool virtual_ips_are_wanted(const struct state *);

/* Store a row, and raise the index of the table. */
void virtual_ip_put(struct state *, const struct virtual_ip *);
/* Correct the tagged addresses of an instance that is about to be stored.
 * `destination` is as for row_of_service(). */
void virtual_ip_tag(
    struct state *, struct service_row *, struct slice destination);
/* Bring the table in step with the changes that are in the journal. */
void virtual_ips_follow(struct state *);
/* Turn the addresses on, and bring the table and the tagged addresses in step
 * with the whole state. Call state_begin() first, with an index above 0. Only
 * rows that are wrong are written. */
void virtual_ips_settle(struct state *);

#endif
