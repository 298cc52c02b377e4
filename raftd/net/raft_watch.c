/*
 * Lets a follower find out that its leader's process has died.
 *
 * When all connections of the leader have ended, it is dialled. If its port
 * refuses, or the server there says that it does not lead, the core is told. An
 * election then starts early, provided that a connection has ended in order,
 * with a FIN (election_leader_gone()).
 *
 * The kernel resets those connections of a dead process that have unread bytes,
 * and at a busy leader all may have some. So a follower also holds an idle Raft
 * connection to its leader. Consul and earlier releases keep that open too.
 *
 * Tests  tests/cluster/failover_test.py, tests/raftd/cluster_test.c
 */
#include <errno.h>

#include "raftd/raftd.h"
#include "raftd/wire/call_frame.h"

#define PROBE_REPLY_BYTES_MAX 4096
#define PROBE_AGAIN_S	      0.001 /* a restarted raftd listens in 15 ms */
#define IDLE_AGAIN	      SECONDS(5) /* between two idle connections in one term */

static bool
follows(const struct net *net, const struct raft_name *leader)
{
	const struct raft *raft = &net->raftd->raft;

	return (raft->role == ROLE_FOLLOWER && raft_name_is_set(leader) &&
		raft_name_is(&raft->leader, leader));
}

/* --- Dialling a leader whose connections have ended. --- */

static void
gone(struct net *net)
{
	raftd_step(
	    net->raftd, &(struct event){
			    .kind = RAFT_LEADER_GONE,
			    .as.leader_gone = { net->watch.probed,
				net->watch.probed_at, net->watch.closed_at },
			});
}

/*
 * The leader is gone if its port refuses the connection, or if the server there
 * says that it does not lead, because raftd was restarted before we dialled
 * (on_probe_bytes()). After any other error the leader may still be alive. A
 * dying process may close its connections before its port, and then accept us
 * and drop us at once, so we dial again until the limit.
 */
static void
on_probe_end(struct link *link, const char *why UNUSED)
{
	struct net *net = link->user_data;
	struct instant limit = instant_add(
	    net->watch.probed_at, net->raftd->raft.options.lease_timeout);

	net->watch.probe = NULL;
	if (raft_server_hears(net, &net->watch.probed))
		return;
	if (link->dial_errno == ECONNREFUSED)
		gone(net);
	else if (instant_before(instant_now(), limit))
		ev_timer_start(net->daemon->loop, &net->watch.probe_again);
}

static void
on_probe_time(struct link *link)
{
	struct net *net = link->user_data;

	link_close(link);
	net->watch.probe = NULL;
}

/* Only a leader reports a last contact of 0 (docs/consul/rpc.md 8). */
static bool
says_it_does_not_lead(struct slice body)
{
	struct server_stats stats;
	struct arena arena;
	bool is_so;

	arena_init(&arena);
	is_so = type_decode_all(&server_stats_type, body, &arena, &stats) ==
		    ERR_OK &&
		stats.last_contact.size > 0 &&
		!slice_is(stats.last_contact, "0");
	arena_deinit(&arena);
	return (is_so);
}

/* The server at the leader's address replies. */
static void
on_probe_bytes(struct link *link)
{
	struct net *net = link->user_data;
	struct slice in = buf_slice(&link->in);
	struct call_frame frame;
	struct call_head head;
	enum msgpack_end_state state;
	bool has_gone;

	call_frame_init(&frame);
	state = call_frame_walk(&frame, in);
	if (state == MSGPACK_MORE && in.size <= PROBE_REPLY_BYTES_MAX)
		return;
	has_gone = state == MSGPACK_DONE &&
		   call_frame_head(&frame, in, &head) == ERR_OK &&
		   head.error.size == 0 &&
		   says_it_does_not_lead(call_frame_body(&frame, in)) &&
		   !raft_server_hears(net, &net->watch.probed);
	on_probe_time(link);
	if (has_gone)
		gone(net);
}

static const struct link_use probe_use = {
	.on_bytes = on_probe_bytes,
	.on_timer = on_probe_time,
	.on_end = on_probe_end,
};

static void
probe(struct net *net)
{
	struct raft_name where = net_address(net, &net->watch.probed);

	net->watch.probe =
	    net_dial(net, where.text, SLICE(""), FIRST_CALLS, &probe_use, net);
	call_put_request(link_out(net->watch.probe), ++net->last_seq,
	    SLICE("Status.RaftStats"), SLICE("\x80"));
	link_set_timer(
	    net->watch.probe, net->raftd->raft.options.lease_timeout);
}

static void
on_probe_again(struct ev_loop *loop UNUSED, ev_timer *w, int events UNUSED)
{
	probe(w->data);
}

void
raft_watch_init(struct net *net)
{
	ev_timer_init(
	    &net->watch.probe_again, on_probe_again, PROBE_AGAIN_S, 0);
	net->watch.probe_again.data = net;
}

void
raft_watch_ended(struct net *net, const struct raft_name *peer, bool is_orderly)
{
	struct raft_watch *watch = &net->watch;

	if (!follows(net, peer))
		return;
	if (is_orderly)
		watch->closed_at = instant_now();
	if (watch->probe != NULL || ev_is_active(&watch->probe_again) ||
	    raft_server_hears(net, peer))
		return;
	watch->probed = *peer;
	watch->probed_at = instant_now();
	probe(net);
}

/* --- The idle connection. --- */

static void
idle_close(struct raft_watch *watch)
{
	if (watch->idle != NULL)
		link_close(watch->idle);
	watch->idle = NULL;
}

/* No server sends anything unasked. */
static void
on_idle_bytes(struct link *link)
{
	struct net *net = link->user_data;

	idle_close(&net->watch);
}

static void
on_idle_end(struct link *link, const char *why UNUSED)
{
	struct net *net = link->user_data;

	net->watch.idle = NULL;
	if (link->is_connected && link->is_in_over)
		raft_watch_ended(net, &net->watch.leader, true);
}

static const struct link_use idle_use = {
	.on_bytes = on_idle_bytes,
	.on_end = on_idle_end,
};

void
raft_watch_heartbeat(struct net *net, const struct raft_name *peer)
{
	const struct raft *raft = &net->raftd->raft;
	struct raft_watch *watch = &net->watch;
	struct raft_name where;

	if (!follows(net, peer))
		return;
	if (watch->term != raft->term) {
		idle_close(watch);
		watch->term = raft->term;
		watch->leader = *peer;
		watch->closed_at = watch->idle_after = (struct instant){ 0 };
	}
	if (watch->idle != NULL ||
	    instant_before(instant_now(), watch->idle_after) ||
	    membership_find_address(&raft->latest, peer) == NULL)
		return;
	where = net_address(net, peer);
	watch->idle =
	    net_dial(net, where.text, SLICE(""), FIRST_RAFT, &idle_use, net);
	watch->idle_after = instant_add(instant_now(), IDLE_AGAIN);
}
