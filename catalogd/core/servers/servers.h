/*
 * Decisions about the servers and the other members of a datacenter.
 * Measurements go in and decisions come out. The code outside the core measures
 * and acts.
 *
 * A member is an agent in the gossip pool. A voter is a server that has a vote
 * in Raft. A witness is a voter whose own gossip works, so that the leader can
 * ask it whether a member has really failed. The holder of a node ID is the
 * node under whose name the catalog has that ID.
 *
 *	quorum.c            which server to add to Raft, or to remove from it
 *	autopilot.c         which servers are healthy, get a vote, or are
 *	                    removed as dead
 *	failure_evidence.c  whether the leader believes that members have failed
 *	node_id_holder.c    which of two members keeps a node ID
 *	clocks.c            whether a server may trust its wall clock
 *	settings.c          whether its settings differ from those of the other
 *	                    servers
 *	load_tally.c        which names have caused the most load in the last
 *	                    minute
 */
#ifndef CATALOGD_CORE_SERVERS_H
#define CATALOGD_CORE_SERVERS_H
#endif
