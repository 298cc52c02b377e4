/*
 * Answers the Views.Check of a default read on the leader, from the ledger's
 * page. That spares the read two wake-ups, and catalogd all work.
 *
 * This is a read under a lease (Raft dissertation, 6.4.1): we lead, have
 * committed an entry of our term, and the page shows the last committed entry.
 * Then the answer is true even if catalogd has stopped since. In any other
 * case, the call goes to catalogd, which also words all errors. The method
 * needs no token, and no rate limit applies to it.
 *
 * Tests  tests/system/cache/views_check_test.py
 */
#include "common/codec/msgpack.h"
#include "common/ipc/ledger_page.h"
#include "common/metrics/metrics.h"
#include "raftd/raftd.h"

/* Hundreds of reads share a larger check, so it is worth a wake-up. */
#define CHECK_BYTES_MAX 2048

void
check_server_on_peer(struct net *net, bool is_up)
{
	genpage_close(net->genpage);
	ledger_page_close(net->ledger);
	net->genpage = NULL;
	net->ledger = NULL;
	if (!is_up)
		return;
	net->genpage = genpage_open(daemon_run_path(net->daemon, GENPAGE_FILE));
	net->ledger =
	    ledger_page_open(daemon_run_path(net->daemon, LEDGER_PAGE_FILE));
}

/* The lease does not count while the core has yet to hear of a lost follower,
 * or once our port is closed, which lets the others elect early. */
static bool
leads(const struct net *net)
{
	const struct raft *raft = &net->raftd->raft;

	if (!net->raftd->feed.is_on || !raft_is_ready(raft))
		return (false);
	return (raft_is_sole_voter(raft) ||
		(net->unreached_count == 0 && net->closed_at.ns == 0 &&
		    instant_before(instant_now(), raft_lease(raft))));
}

bool
check_server_answer(struct net *net, struct slice request, struct buf *reply)
{
	const struct raftd *d = net->raftd;
	struct reader in = reader(request);
	struct version_vector t;
	struct view_check q;
	struct arena arena;
	bool is_ours;

	if (net->genpage == NULL || net->ledger == NULL ||
	    request.size > CHECK_BYTES_MAX || unpack_peek(&in) != TOKEN_MAP ||
	    !leads(net))
		return (false);
	arena_init(&arena);
	is_ours =
	    type_decode_all(&view_check_type, request, &arena, &q) == ERR_OK &&
	    !q.options.allow_stale && !q.options.require_consistent &&
	    ledger_page_vector(net->ledger, net->genpage, d->raft.term,
		saved_commit_index(d), &q, &arena, &t);
	if (is_ours) {
		t.leader = slice_of_text(d->raft.leader.text);
		t.meta.known_leader = true;
		t.now = genpage_time(wall_now());
		type_encode(&version_vector_type, &t, reply);
		metrics_add(METRIC_views_checks, 1);
	}
	arena_deinit(&arena);
	return (is_ours);
}
