/*
 * What gossipd and catalogd share about clones: two live machines with one node
 * ID. See gossipd/core/clone.c and catalogd/leader/clones.h.
 *
 * Tests  tests/system/catalog/clones_test.py
 */
#ifndef COMMON_CLONE_H
#define COMMON_CLONE_H

/* An agent has this tag once it knows that a live member has its place. */
#define CLONE_TAG "clone"
/* The condition's cause: name and address of the newcomer, then the holder's.
 */
#define CLONE_CAUSE                                                          \
	"%.*s at %s has the same node ID as %.*s at %s, and is kept out of " \
	"the cluster"

#endif
