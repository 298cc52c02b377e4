/*
 * Derived orders are further indexes that state.c maintains beside the tables,
 * so that a request reads only the rows that it needs.
 *
 * Each server builds them from its rows, so they are in no snapshot, digest or
 * journal. They add no key to the rows and do not count in state_size(). That
 * way, servers of all releases agree on the size that the quota limits.
 *
 * Some rows must be found by any number of values, such as an instance by each
 * of its addresses. Such a value is called a subject, and the row has one link
 * for each. A link holds only a hash of its subject (struct link_key), so its
 * size is fixed. Read links with state_linked(), which returns the rows in the
 * same order on all servers.
 *
 * The tags of a service are counted as whole lists, not one by one. Most
 * instances of a service have the same list, and a row for each tag would be
 * several times as large as the tag.
 *
 * Memory  A check that does not pass takes a place in a tree, and so does the
 *         main address of an instance. Any other link takes about 100 bytes. A
 *         service name, and each further list of tags that it has, takes about
 *         120 bytes beside its text.
 * Tests   tests/catalogd/derived_test.c, visits_test.c
 */
#ifndef CATALOGD_DERIVED_H
#define CATALOGD_DERIVED_H

#include "state.h"

/* A session with more checks than this gets a single link, for the subject
 * KEY(node). A link for each check would take several times the memory that the
 * quota counts for the session. */
#define DERIVED_SESSION_CHECKS_MAX 8

/* Update the derived orders after `new` has replaced `old` in its table. One of
 * them may be NULL. */
void derived_change(struct state *, const struct row *old, struct row *new);
/* Count one use more (1) or less (-1) of a key in an order of counters. */
void derived_count(struct state *, enum order, struct slice key, int step);

/* Returns an order that has all checks with this status, under their keys of
 * ORDER_CHECKS. It may have other checks too. For passing checks, which are
 * nearly all, it is ORDER_CHECKS itself. */
enum order derived_order_of_status(struct slice status);

/* Returns the name in a row of ORDER_SERVICE_NAMES or ORDER_MESH_NAMES, as it
 * was registered. */
struct slice derived_name(const struct row *name);

/* Returns KEY() of the service that the mesh reaches through this instance. The
 * key is empty if the instance is not in the mesh, or if the row is NULL. */
struct slice derived_mesh_key(const struct row *);
/* Returns the name in that key, which is in lower case. */
struct slice derived_mesh_name(const struct row *);
/* Returns whether an instance was registered with DialedDirectly. */
bool derived_is_dialed_directly(const struct row *);

typedef void derived_text_fn(void *arg, struct slice text);
/* Call a function with each tag of the instances that have the name in this
 * row. The tags are lent by the state, and may come more than once. */
void derived_tags(
    const struct state *, const struct row *name, derived_text_fn *, void *arg);
/* Returns the subject by which a node with this address is linked: the bytes of
 * an IP address, which are written to `ip`, or else the text. */
struct slice derived_node_subject(struct slice address, uint8_t ip[16]);
/* Call a function with each subject of a node, an instance, a session or a
 * token; `enum order` says what they are. A subject may come more than once. */
void derived_subjects(const struct row *, derived_text_fn *, void *arg);
/* Returns whether an order has a link with the hash of this subject. */
bool derived_has_links(const struct state *, enum order, struct slice subject);

#endif
