/*
 * Decides what this server may answer by itself: as the leader, as the only
 * voter, or from a state that may be stale.
 *
 * Source  docs/internals/architecture.md 4, docs/consul/semantics.md 9
 */
#ifndef CATALOGD_ROLE_H
#define CATALOGD_ROLE_H

#include "common/model/rpc_types.h"

struct catalogd;

/* How far the state is behind the leader's. It is measured by the last contact:
 * the last moment at which we had applied all that the leader had committed. */
enum lag {
	LAG_NONE,
	LAG_CUT_OFF,  /* behind, and no leader is heard that could help out */
	LAG_BEHIND,   /* behind a leader that is heard; streams go there */
	LAG_OUTDATED, /* so long that stale reads and tokens go there too */
};

void role_init(struct catalogd *);
/* End of turn: update the lag, and wake the calls that wait if it changes. */
void role_turn(struct catalogd *);

/* May this server answer consistent reads, and take writes? */
bool role_can_read(const struct catalogd *);
bool role_can_write(const struct catalogd *);
/* May a default read be answered from our state now? If not, raftd must ask the
 * other servers first (Raft.Verify). Also extends the time for which readers
 * may trust the generation page. */
bool role_is_fresh(struct catalogd *);
/* May a stale read be answered? The caller checks how old the state is
 * (max_stale). */
bool role_can_read_stale(const struct catalogd *);
/* Update the generation page, which tells its readers what they may answer from
 * their cache. With several voters, only role_is_fresh() grants this, and this
 * function revokes it. */
void role_trust(struct catalogd *);
/* Set the fields of a reply about the leader: whether there is one, and the
 * time since the last contact. */
void role_meta(const struct catalogd *, struct query_meta *);
/* The same for a version vector. A server that is behind names no leader there,
 * because that makes clients of every release leave it. */
void role_vector_meta(const struct catalogd *, struct query_meta *);
/* Is the server at this address a voter, as far as we know? */
bool role_has_voter(const struct catalogd *, struct slice address);

#endif
