/*
 * Receives a snapshot from a leader, one at a time: writes it into a file, asks
 * the core whether it is needed, and passes it to the store.
 *
 * Tests  tests/raftd/cluster_test.c
 */
#include <inttypes.h>
#include <stdio.h>

#include "common/log/log.h"
#include "raftd/raftd.h"

bool
install_is_repeated(const struct net *net, const struct message *message)
{
	const struct raft *raft = &net->raftd->raft;

	return (message->as.install.index == raft->trail.snapshot_index &&
		message->as.install.index_term == raft->trail.snapshot_term &&
		message->as.install.index <= raft->commit_index);
}

bool
install_begin(
    struct net *net, struct leader_conn *conn, const struct message *message)
{
	struct raftd *d = net->raftd;
	struct wall now = wall_now();
	char name[SNAPSHOT_NAME_MAX];

	/* A snapshot of committed entries is received unless it is our newest,
	 * because the core may find that they differ from the leader's. */
	if (net->receiving != NULL || d->raft.installing.is_running ||
	    message->term < d->raft.term || install_is_repeated(net, message))
		return (false);
	/* In memory only one snapshot can be written at a time. */
	snapshot_take_stop(
	    d, "the leader is sending a snapshot to this server");
	snprintf(name, sizeof(name), "%" PRIu64 "-%" PRIu64 "-%" PRId64,
	    message->as.install.index_term, message->as.install.index,
	    now.seconds * 1000 + now.ns / 1000000);
	net->received = draft_new(d, name);
	net->receiving = conn;
	return (true);
}

void
install_stop(struct net *net)
{
	draft_abandon(&net->received);
	net->receiving = NULL;
}

void
install_bytes(struct net *net, struct slice bytes)
{
	draft_put(net->received, bytes);
}

void
install_close(struct net *net)
{
	draft_close(net->received);
}

bool
install_is_behind(const struct net *net)
{
	return (draft_is_ending(net->received) ? !draft_is_closed(net->received)
					       : draft_is_full(net->received));
}

void
install_turn(struct net *net)
{
	const char *why =
	    net->received == NULL ? NULL : draft_error(net->received);

	if (why == NULL)
		return;
	log_consul_error(
	    LOG_RAFT, "failed to copy snapshot", "error=\"%s\"", why);
	disk_snapshot_failed(net->raftd, why);
	install_stop(net);
}

void
install_end(struct net *net, const struct message *message)
{
	struct raftd *d = net->raftd;

	log_consul_info(LOG_RAFT, "copied to local snapshot", "bytes=%" PRIu64,
	    draft_size(net->received));
	raftd_step(
	    d, &(struct event){ .kind = RAFT_RECEIVE, .as.receive = message });
	/* install_keep() has taken the file, or the core does not need it. */
	install_stop(net);
}

void
install_keep(struct net *net, const struct install *wanted)
{
	struct raftd *d = net->raftd;
	struct snapshot snapshot = {
		.index = wanted->index,
		.term = wanted->term,
		.membership_index = wanted->membership_index,
		.membership = *wanted->membership,
	};

	snapshot_take_stop(
	    d, "the leader is sending a snapshot to this server");
	draft_finish(&net->received, &snapshot);
	store_keep_snapshot(d->store, &snapshot, SNAPSHOT_INSTALLED);
}

void
install_stored(struct net *net, const struct store_result *result)
{
	struct raftd *d = net->raftd;
	bool is_success = result->kind == STORE_SNAPSHOT_KEPT;

	if (is_success) {
		d->newest = *result->snapshot;
		snapshots_promote(&d->snapshots);
		log_consul_info(LOG_RAFT, "Installed remote snapshot",
		    "index=%" PRIu64, d->newest.index);
	} else {
		drafts_discard(d, result);
		disk_snapshot_failed(d, result->why);
		log_consul_error(LOG_RAFT, "failed to install snapshot",
		    "error=\"%s\"", result->why);
	}
	raftd_step(d, &(struct event){
			  .kind = RAFT_INSTALLED,
			  .as.installed = { .is_success = is_success },
		      });
}
