/* Says which methods are followed, that is, may have views and version vectors,
 * and makes the names by which views are looked up. */
#ifndef CATALOGD_FOLLOWED_H
#define CATALOGD_FOLLOWED_H

#include "common/ipc/ipc.h"
#include "catalogd/follow/core/realm.h"

struct catalogd;

/* Returns the realm that a method reads, or REALM_COUNT if it is not
 * followed. */
enum realm followed_realm(enum method);
/* Returns whether a followed method lists a whole table or a folder of keys,
 * rather than one service, node or key. */
bool followed_is_list(enum method);
/* Returns true, after setting the bucket, for a read of DNS whose rows change
 * only with the bucket of its service or node. */
bool followed_subject(enum method, const void *request, uint32_t *bucket);
/* Returns the options of a request of a followed method. */
const struct query_options *followed_options(
    const struct catalogd *, enum method, const void *request);
/* Returns whether this is a followed method, asked of our datacenter. Prepared
 * queries do not count, since their usual replies have no version vector. */
bool followed_is_ours(
    const struct catalogd *, enum method, const void *request);
/* Returns whether a client may ask for a view of this prepared query. Only dnsd
 * shuffles the instances itself. */
bool followed_is_query(
    const struct catalogd *, const struct call *, const void *request);
/* Returns whether the reply is sorted by distance, which changes without waking
 * a blocking query. */
bool followed_is_near(enum method, const void *request);
/* Append the name of a view: the method in one byte, then the request with only
 * those options that decide the reply, and this token. */
void followed_put_name(const struct catalogd *, enum method,
    const void *request, struct slice token, struct buf *);

#endif
