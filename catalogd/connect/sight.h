/*
 * Finds out which services the replication token may not read.
 *
 * The primary datacenter leaves their intentions and entries out of its lists,
 * so these look deleted. Consul then deletes the copies, which cuts the mesh or
 * lifts its denials. We ask the primary about the token before any deletion.
 *
 * Tests  tests/system/mesh/mesh_state_test.py, intentions_test.py
 */
#ifndef CATALOGD_CONNECT_SIGHT_H
#define CATALOGD_CONNECT_SIGHT_H

#include "catalogd/leader/replica.h"

/* The first member of a replica's round. */
struct sight {
	const char *resource;	  /* "intention" or "service" */
	struct slice_list names;  /* still to be asked about */
	struct slice_list hidden; /* sorted */
	size_t kept_count;	  /* copies that the round has spared */
	struct slice omitted;	  /* a part that it has not copied */
	struct slice keyless;	  /* a certificate whose key was hidden */
};

/* Make room for so many names, which the caller appends and sorts. The empty
 * name stands for the mesh, whose rule covers routes and certificates. */
void sight_init(struct replica *, const char *resource, size_t room);
/* Returns true if all is known. Otherwise asks the primary, after which the
 * replica takes another step, or fails. */
bool sight_settle(struct replica *);
/* End the round; with an error that names the cause if it has spared copies or
 * missed a key. */
void sight_finish(struct replica *);

#endif
