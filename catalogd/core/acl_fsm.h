/*
 * The log entries and snapshot records of access control.
 *
 * The leader has checked an object against its state before proposing it
 * (catalogd/acl/objects.h). Entries that were on their way then may have
 * changed the state since, so names and links are checked again here.
 *
 * Errors  ERR_REFUSED (state.h), for the entries that a real server refuses
 * Source  docs/consul/acl.md 7.4
 */
#ifndef CATALOGD_ACL_FSM_H
#define CATALOGD_ACL_FSM_H

#include "fsm.h"

/* Is this the first byte of an entry or record of access control? */
bool acl_fsm_takes(uint8_t type);
/* Apply an entry, decoded as fsm_kinds.h says. If the entry sets one object,
 * the reply is that object as it is now. */
MUST_CHECK enum err acl_fsm_apply(
    struct state *, uint8_t type, void *entry, struct fsm_result *);
MUST_CHECK enum err acl_fsm_load(struct state *, uint8_t type, void *record);

#endif
