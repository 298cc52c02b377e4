/*
 * Warns of copies that still get traffic, after `maint` has taken an instance
 * out. A copy has the same service, address and port on another node.
 *
 * Errors  the change has been made, so a read that fails is not told, and ends
 *         the search. The client's timeout is short afterwards
 * Tests   tests/system/catalog/instance_copies_test.py
 */
#ifndef PROCONSUL_COPIES_H
#define PROCONSUL_COPIES_H

#include "command.h"

/* Warn for one instance of a node, or for all of them if `id` is NULL. */
void copies_warn(struct run *, const char *node, const char *id);
/* The same after the agent that was asked has begun maintenance mode. */
void copies_warn_local(struct run *, const char *id);

#endif
