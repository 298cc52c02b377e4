/*
 * Warns of the parts of a policy that have no effect. Servers accept them, as
 * those of Consul do, although a dropped `deny` leaves something open.
 *
 * Tests  tests/cluster/acl_guards_test.py
 */
#ifndef PROCONSUL_RULES_WARN_H
#define PROCONSUL_RULES_WARN_H

#include "common/base/arena.h"

/* Print a line for each such part on standard error. Invalid rules get none,
 * since the server refuses them. */
void rules_warn(struct slice text, struct arena *);

#endif
