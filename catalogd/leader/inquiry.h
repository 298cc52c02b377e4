/*
 * Asks gossipd and the other voters about the members that have failed
 * (Status.Witness), and carries out what core/servers/failure_evidence.h
 * decides. Autopilot's rounds also start an inquiry, since a leader that only
 * receives no gossip sees nobody fail.
 *
 * Time   an inquiry normally takes one call to our own gossipd
 * Tests  tests/system/gossip/gossip_loss_test.py
 */
#ifndef CATALOGD_INQUIRY_H
#define CATALOGD_INQUIRY_H

#include "catalogd/cluster/members.h"
#include "catalogd/core/servers/failure_evidence.h"

struct catalogd;

struct inquiries {
	TAILQ_HEAD(, member) accused; /* the members of the next inquiry */
	bool is_running;
	bool is_due; /* a member has failed since the running one began */
	struct dispute dispute;
};

void inquiry_init(struct catalogd *);
/* Start an inquiry, unless one is running. */
void inquiry_begin(struct catalogd *);
/* Call reconcile_failure() for this member once its failure is confirmed. */
void inquiry_accuse(struct catalogd *, struct slice name);

#endif
