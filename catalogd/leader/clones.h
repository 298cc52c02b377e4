/*
 * Keeps a member out of the catalog and of Raft while another live member has
 * its node ID, as core/servers/node_id_holder.h decides. gossipd refuses most
 * such clones (gossipd/core/clone.c), but one may get in through an agent of
 * Consul, or while the original is away. The leader raises the condition for
 * those.
 *
 * Time   a node with a new name and address waits until its old name has failed
 * Tests  tests/system/catalog/clones_test.py
 */
#ifndef CATALOGD_CLONES_H
#define CATALOGD_CLONES_H

#include <ev.h>

#include "catalogd/cluster/members.h"

struct catalogd;

struct clones {
	/* The servers, and the live members that are kept out. */
	TAILQ_HEAD(, member) reviewed;
	ev_timer review; /* runs while a verdict may change */
	bool is_self;	 /* this agent has the tag of a clone */
};

void clones_init(struct catalogd *);
/* Is the member this agent, and is this agent a clone? */
bool clones_is_self(const struct catalogd *, const struct serf_member *);
/* Set `is_kept_out` of a member that has changed, and return it. */
bool clones_judge(struct catalogd *, struct member *);
/* Bring a member into the catalog, unless it is alive and either kept out or
 * the former name of a node. */
void clones_reconcile(struct catalogd *, struct member *);

#endif
