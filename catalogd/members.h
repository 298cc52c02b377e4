/*
 * The members of the LAN gossip pool, as gossipd reports them. Leaders,
 * followers and clients all keep the list. Also reads the tags of a member.
 *
 * Source  docs/consul/gossip.md 13.1 (tags); Consul's metadata/server.go
 */
#ifndef CATALOGD_MEMBERS_H
#define CATALOGD_MEMBERS_H

#include <sys/queue.h>

#include "common/base/arena.h"
#include "common/base/clock.h"
#include "common/model/local_types.h"
#include "common/model/member_status.h"

struct member {
	TAILQ_ENTRY(member) entry;
	TAILQ_ENTRY(member) notable_entry; /* if is_notable */
	struct arena arena;		   /* of `serf` */
	struct serf_member serf;
	uint64_t report;  /* the number of gossipd's last report of it */
	bool is_reported; /* reported by the current gossipd */
	bool is_notable;
	bool is_doubted;  /* a server that may belong to another cluster */
	bool is_kept_out; /* another node has its ID (leader/clones.h) */
	struct instant kept_out_since;
};

struct members {
	TAILQ_HEAD(, member) list;
	/* The live ones whose tags tell of a fault or an unmet need, so that
	 * `status` need not look at all. */
	TAILQ_HEAD(, member) notable;
	uint64_t report_count;
	bool is_complete; /* the current gossipd has reported all members */
	struct instant complete_since;
};

void members_init(struct members *);
/* Finds a member by name, ignoring case, or returns NULL. */
struct member *members_find(struct members *, struct slice name);
/* Insert or update a member; returns the stored one. */
struct member *members_put(struct members *, const struct serf_member *);
void members_drop(struct members *, struct member *);
/* A new gossipd has connected, and has not reported any member yet. */
void members_begin(struct members *);

/* Is the list complete, so that a node without a member is gone? An agent that
 * has just started finds the members one by one, so we wait 30 s. (Consul does
 * not wait, and deregisters nodes until it has found them.) */
bool members_settled(const struct members *);
/* Does the list have all servers that run? A server joins the others as soon as
 * it starts, so we wait only 5 s, about as long as gossip takes to fail one. */
bool members_have_servers(const struct members *);
/* Has gossipd been up for less than three minutes? Clients that have given up
 * on the servers try them only every 30 s, and may need several rounds. */
bool members_may_return(const struct members *);

/* Returns an empty text if the member has no such tag. */
struct slice member_tag(const struct serf_member *, const char *name);
/* Does the member say that another one has its ID? Then it is no server. */
bool member_is_clone(const struct serf_member *);
/* Has the member left, or was it pruned? It stays in the list either way. */
bool member_is_gone(const struct serf_member *);
bool member_is_server(const struct serf_member *, const char *datacenter);
uint16_t member_port(const struct serf_member *); /* the RPC port, or 0 */
/* The RPC address as "ip:port". */
struct slice member_address(const struct serf_member *, struct arena *);
/* Returns the version "1.8.7" from the build "1.8.7:f2b7...". */
struct slice member_version(const struct serf_member *);
bool member_is_later(const struct serf_member *); /* Consul 1.9 or later */
/* Returns "12.0.0" from the build "1.8.7:1.8.7+12.0.0", and "1.8.7+7" from
 * "1.8.7:1.8.7+7". Consul and our first releases have none. */
struct slice member_release(const struct serf_member *);
/* Is the member a live server of a later Consul? We cannot apply its log. */
bool member_is_later_server(const struct serf_member *);
/* Is the cluster one of a later Consul? Its servers and ours never share a log,
 * so if the pool has both, the majority counts. Ours need a log for that. */
bool members_are_later(const struct members *);
/* Returns what the member's version of Consul needs of servers, and ours lack;
 * or NULL. */
const char *member_unmet_need(const struct serf_member *);

#endif
