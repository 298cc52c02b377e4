/*
 * The servers of our datacenter, to which a client agent sends its calls.
 *
 * Calls go to the first server of the list. New servers are inserted at a
 * random place, which spreads the clients evenly. A server that fails is moved
 * to the end. So that it gets its share of the clients back, the list is
 * shuffled within three minutes, but the client turns to the new first server
 * only if that one reaches the leader.
 *
 * Consul also shuffles when nothing has failed. We do not, because a client's
 * new server must compute all its views again.
 *
 * Source  docs/consul/rpc.md 7, docs/consul/gossip.md 13.1; Consul's
 *         router/manager.go
 */
#ifndef CATALOGD_SERVERS_H
#define CATALOGD_SERVERS_H

#include <ev.h>

#include "common/base/clock.h"

struct catalogd;
struct serf_member;

struct server {
	struct buf name;    /* of the member */
	struct buf address; /* "ip:port" of its RPC */
	bool has_failed;    /* since the last shuffle */
	bool is_candidate;  /* it becomes the first if the ping succeeds */
	bool feeds;	    /* it may know views */
	struct instant unfed_until; /* but has shown that it does not */
};

struct servers {
	struct server *items; /* in the order of use */
	size_t count;
	bool are_newer; /* members_are_newer(); the other kind is left out */
	ev_timer rebalance; /* runs on client agents only */
	uint64_t ping;	    /* the id of the open ping, or 0 */
	struct buf leader;  /* its address, as the last check has named it */
	unsigned checks;    /* in a row, without a long pause */
	struct instant checked_at, shunned_until;
	uint64_t news; /* counts signs of life: joins and replies */
};

void servers_init(struct catalogd *);
/* Update the list after a change of any member, once that is stored. */
void servers_member(struct catalogd *, const struct serf_member *);
/* Let healthd compare its services and checks with the catalog within seconds.
 * Consul's agent does so after a server has joined; we also do after a restore,
 * which takes the catalog back to an earlier health. */
void servers_sync_soon(struct catalogd *);
/* The address of the first server, or an empty text. Lent until the list
 * changes. */
struct slice servers_first(const struct servers *);
/* The same for any place in the list; the first is 0. */
struct slice servers_at(const struct servers *, size_t place);
/* Returns true if there is a server at this place, and it may know views. Those
 * of Consul do not. */
bool servers_feeds(const struct servers *, size_t place);
/* The server at this address does not. It is tried again after a while. */
void servers_unfed(struct servers *, struct slice address);
/* A Views.Check has named this leader; an empty text if it has failed there. */
void servers_checked(struct servers *, struct slice leader);
/* Returns the leader's address if the next check is to go there, which spares
 * it a follower; else an empty text. */
struct slice servers_shortcut(const struct servers *);
/* The server at this address did not answer. */
void servers_failed(struct servers *, struct slice address);
/* Make the server at this address the first, if it is in the list. */
void servers_prefer(struct servers *, struct slice address);
/* Returns the place of the server at this address, or the number of servers if
 * there is none. */
size_t servers_place(const struct servers *, struct slice address);

static inline size_t
servers_count(const struct servers *s)
{
	return (s->count);
}

#endif
