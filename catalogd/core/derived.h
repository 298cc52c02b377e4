/*
 * Derived orders: indexes that state.c keeps beside the tables, so that a
 * request reads only the rows that it is about.
 *
 * They follow from the rows of the tables, and are in no snapshot, digest or
 * journal. They add no key to those rows and are no part of state_size(), so
 * that servers of all releases agree on the size that the quota limits.
 *
 * A row that is found by any number of subjects, such as an instance by its
 * addresses, has a link for each. The key of a link is the slice_hash() of the
 * subject and then the row's place in memory, so its size does not depend on
 * any name. Read links with state_linked(), whose order is the same on all
 * servers.
 *
 * Memory  a check that does not pass takes a place in a tree; each service name
 *         and each of its tags takes about 110 bytes beside its text, and a
 * link about 100 Tests   tests/catalogd/derived_test.c
 */
#ifndef CATALOGD_DERIVED_H
#define CATALOGD_DERIVED_H

#include "state.h"

/* Follow the replacement of a row in its table. One of the rows may be NULL. */
void derived_change(struct state *, const struct row *old, struct row *new);

/* Returns an order that has all checks with this status, under their keys of
 * ORDER_CHECKS. It may have other checks too. For passing checks, which are
 * nearly all, it is ORDER_CHECKS itself. */
enum order derived_order_of_status(struct slice status);

/* Returns the name in a row of ORDER_SERVICE_NAMES, as it was registered. */
struct slice derived_name(const struct row *name);
/* Returns the prefix that finds the tags of a name in ORDER_SERVICE_TAGS. The
 * row lends it. */
struct slice derived_tags_prefix(const struct row *name);
/* Returns the tag in a row of ORDER_SERVICE_TAGS. */
struct slice derived_tag(const struct row *tag);

typedef void derived_subject_fn(void *arg, struct slice subject);
/* Call a function with each subject of a node, an instance or a session;
 * `enum order` says what they are. A subject may come more than once. */
void derived_subjects(const struct row *, derived_subject_fn *, void *arg);

#endif
