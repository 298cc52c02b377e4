/*
 * The router: the servers of all datacenters, as the WAN pool reports them, and
 * which of them can be reached. remote.h sends calls to them.
 *
 * Order   a datacenter's first usable server gets all calls. Servers are
 *	   inserted at random places, which spreads the load, and move to the
 *	   end after a failure
 * Health  a server is down if it cannot be dialled or does not answer a ping.
 *	   Servers are pinged while calls wait for them, and while they are
 *	   down, so an idle federation costs nothing. Consul pings every two to
 *	   three minutes
 * Source  docs/consul/datacenters.md 3, 5, 6
 * Tests   tests/system/gossip/datacenters_test.py, wan_faults_test.py
 */
#ifndef CATALOGD_ROUTER_H
#define CATALOGD_ROUTER_H

#include <sys/queue.h>

#include "acl_mode.h"
#include "common/ipc/ipc.h"

struct catalogd;
struct serf_member;

struct wan_server {
	TAILQ_ENTRY(wan_server) entry;
	struct catalogd *owner; /* lent */
	struct arena arena;	/* of the three texts */
	struct slice name;	/* "b1.dc2" */
	struct slice datacenter;
	struct slice address; /* "ip:port" of its RPC */
	uint16_t gossip_port;
	enum acl_mode acl_mode;
	bool is_alive;	  /* according to gossip */
	bool is_newer;	  /* it runs Consul 1.9 or later */
	bool is_reported; /* by the current gossipd */
	bool is_replaced; /* another datacenter's server has the address */
	uint64_t cause;	  /* a hash of the last error that was logged */
	bool is_down;
	bool is_awaited; /* has not answered since the last call was sent */
	struct instant joined_at, heard_at, pinged_at, down_at;
	uint64_t ping;		   /* id of the open ping, or 0 */
	LIST_HEAD(, remote) calls; /* without an answer yet; see remote.h */
};

struct router {
	TAILQ_HEAD(, wan_server) servers; /* of our datacenter, too */
	size_t count;
	ev_timer tick; /* runs while any server needs watching */
};

void router_init(struct catalogd *);
/* Update the list after a change in the WAN pool. */
void router_member(struct catalogd *, const struct serf_member *);
/* A new gossipd has connected. The servers stay in use while it joins again. */
void router_gossipd_up(struct catalogd *);

/* Does a request with this `Datacenter` belong to another datacenter? */
bool router_is_remote(const struct catalogd *, struct slice datacenter);
/* Returns the names of the other datacenters, sorted, in the arena. */
struct slice_list router_others(const struct catalogd *, struct arena *);

/* Returns the server for the next call, and starts watching it. Returns NULL
 * if there is none, with ERROR_NO_DATACENTER or ERROR_DATACENTER_DOWN in *why. */
struct wan_server *router_pick(
    struct catalogd *, struct slice datacenter, struct slice *why);
/* Draw conclusions about a server from the outcome of a call. */
void router_note(struct wan_server *, const struct answer *);
/* Prefer the other servers of this server's datacenter from now on. */
void router_rotate(struct wan_server *);

#endif
