/*
 * Matches the name of a node against a list such as the key consul_clients.
 *
 * Time   for each entry, at most its length times that of the name
 * Tests  tests/common/node_list_test.c
 */
#ifndef COMMON_NODE_LIST_H
#define COMMON_NODE_LIST_H

#include "common/base/bytes.h"

/* Returns whether an entry matches the whole name. In an entry, `*` stands for
 * any text. ASCII case is ignored, as it is in the names of nodes. */
bool node_list_covers(const struct slice_list *, struct slice name);

#endif
