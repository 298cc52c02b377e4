/*
 * Removes from a reply what its caller may not read. The type of the reply
 * decides how, so a new method with a known type is filtered too.
 *
 * Three views sum rows up, and filter them before: the names of keys, the
 * summaries of services, and the counts of instances. So does the history of
 * keys, which counts them.
 *
 * Threads  safe in a worker
 * Source   docs/consul/acl.md 5.1
 */
#ifndef CATALOGD_ACL_HIDE_H
#define CATALOGD_ACL_HIDE_H

#include "judge.h"

struct config_entry;

/* The lists of the reply are changed in place, so no row may lend them. */
void hide_rows(const struct call *, void *reply);
/* Returns whether a reply may say that rows were hidden (is_filtered). The
 * anonymous token is not told. */
bool hide_is_told(const struct call *);
/* Returns true if the caller may read the whole scope of the request. */
bool hide_sees_scope(const struct call *, const void *request);
/* The same if the unfiltered reply also has nothing else. That earns a pass
 * (httpd/ask/pass.h). */
bool hide_is_needless(
    const struct call *, const void *request, const void *reply);
/* Answer a write with the encoded reply of the state machine, filtered. */
void hide_answer(struct call *, struct slice reply);

/* Returns whether the caller may read a service or check on a node. The checks
 * of a node have no service. */
bool hide_sees_both(
    const struct call *, struct slice node, struct slice service);
/* The same for an intention, which either of its ends may read. */
bool hide_sees_intention(const struct call *, const struct intention *);
/* The same for a prepared query, whose token is hidden if need be. */
bool hide_sees_query(const struct call *, struct prepared_query *);
/* The same for a configuration entry. */
bool hide_sees_entry(const struct call *, const struct config_entry *);
/* Returns whether the caller may see an entry's private key, which needs the
 * right to write the entry. */
bool hide_sees_private_key(const struct call *, const struct config_entry *);
/* Returns whether query rules apply. Other queries are protected only by their
 * ids, which cannot be guessed. */
bool hide_covers_query(const struct prepared_query *);

/* Keep the items of a list for which the condition holds; it sees each as
 * `it`. */
#define KEEP(list, condition)                                       \
	do {                                                        \
		size_t kept = 0;                                    \
                                                                    \
		for (size_t i = 0; i < (list).count; i++) {         \
			typeof((list).items) it = &(list).items[i]; \
                                                                    \
			if (condition)                              \
				(list).items[kept++] = *it;         \
		}                                                   \
		(list).count = kept;                                \
	} while (0)

/* The same, and set is_filtered in `told` if an item is removed. */
#define HIDE(told, list, condition)                          \
	do {                                                 \
		size_t before = (list).count;                \
                                                             \
		KEEP(list, condition);                       \
		(told).is_filtered |= (list).count < before; \
	} while (0)

#endif
