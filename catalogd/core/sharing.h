/*
 * Shared services in the state: instances that belong to the cluster.
 *
 * Such an instance and its checks are ordinary rows of the catalog, on the node
 * SHARED_NODE, so readers need no rule for them. TABLE_SHARED adds what the
 * catalog lacks: a mark for each instance, and the definition of each check.
 * One entry changes both, so no agent has to keep them in agreement.
 *
 * While sharing is off the table is empty, and all log entries have the same
 * effect as in Consul.
 *
 * Source  docs/shared-services.md
 * Tests   tests/catalogd/sharing_test.c
 */
#ifndef CATALOGD_CORE_SHARING_H
#define CATALOGD_CORE_SHARING_H

#include "common/model/shared_types.h"
#include "state.h"

#define SHARED_OF(r) ((const struct shared_record *)row_object(r, TABLE_SHARED))

/* Returns the record of this kind and ID, or NULL. That of the node has the
 * empty ID. */
const struct shared_record *sharing_find(
    const struct state *, struct arena *, struct slice kind, struct slice id);
enum sharing sharing_mode(const struct state *, struct arena *);
/* Return the catalog's row of a shared instance, or of a check of one, or
 * NULL. */
struct row *sharing_service_find(
    const struct state *, struct arena *, struct slice id);
struct row *sharing_check_find(
    const struct state *, struct arena *, struct slice id);
/* Read an instance with its checks, but not the check of a withdrawal. Its
 * `service` is NULL unless it is shared under exactly this spelling. */
struct shared_instance sharing_instance_of(
    const struct state *, struct arena *, struct slice id);
/* Returns whether a session depends on a check of an instance. A move to
 * another node would end that session. */
bool sharing_has_sessions(
    const struct state *, struct arena *, struct slice node, struct slice id);
/* Returns whether sharing has left its node behind, and nothing uses it. */
bool sharing_node_is_idle(const struct state *, struct arena *);

/*
 * Apply an entry. *is_done is false if its subject does not belong to the
 * cluster. Op is one of
 *
 * begin         turn sharing on, and create the node
 * wind-down     take no further instances
 * end           turn sharing off, if no instance is left
 * register      store Service with Checks
 * deregister    remove the instance ID
 * add-check     store Checks for the instance ID
 * remove-check  remove the check ID
 * maintain      store Checks for the instance ID, unless it has them
 * resume        end the maintenance mode of the instance ID
 * adopt         move Service with Checks here from the node Server
 * release       move Service to the node Server, unless it has changed
 * report        store the status and output of Checks
 * reap          remove the instance ID if it has a critical check
 */
MUST_CHECK enum err sharing_apply(
    struct state *, const struct shared_entry *, bool *is_done);
/* Remove the records of the rows that the current entry has removed, in
 * whichever way. Refuse the entry if it has damaged the node, which would take
 * all shared instances out of traffic. fsm_apply() calls this for each entry.
 */
MUST_CHECK enum err sharing_follow(struct state *);

#endif
