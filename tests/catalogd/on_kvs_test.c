/* Locks of keys whose session is about to end: catalogd/write/on_kvs.c,
 * on_txn.c. */
#include "agent.h"
#include "catalogd/core/kv.h"
#include "catalogd/handlers.h"
#include "tests/lib/await.h"

#define S1 "11111111-2222-3333-4444-555555555555"
#define S2 "22222222-2222-3333-4444-555555555555"

/* Proposals that are not committed yet. */
static struct {
	uint64_t id;
	struct buf entry;
} proposals[8];
static size_t proposal_count;
static unsigned asked, answers;
static struct buf last_reply;

static void
on_submit(struct daemon *d, struct call *call, const void *request)
{
	const struct raft_submit *submit = request;

	(void)d;
	(void)call;
	proposals[proposal_count].id = submit->id;
	buf_put_slice(&proposals[proposal_count++].entry, submit->data);
}

/* Wait until each request is answered, proposed, or the one lock that waits. */
static void
settle(struct agent *a)
{
	lock_waits_turn(&a->c);
	AWAIT(
	    answers + proposal_count + !TAILQ_EMPTY(&a->c.lock_waits) == asked,
	    agent_run(a, 5));
}

static void
commit(struct agent *a)
{
	for (size_t i = 0; i < proposal_count; i++) {
		agent_commit(
		    &a->c, proposals[i].id, buf_slice(&proposals[i].entry));
		buf_deinit(&proposals[i].entry);
	}
	proposal_count = 0;
	settle(a);
}

static call_fn *const raftd_handlers[METHOD_COUNT] = {
	[METHOD_Raft_Submit] = on_submit,
};

static call_fn *const handlers[METHOD_COUNT] = {
	[METHOD_KVS_Apply] = on_kvs_apply,
	[METHOD_Session_Apply] = on_session_apply,
	[METHOD_Txn_Apply] = on_txn_apply,
};

static void
on_answer(void *arg, const struct answer *answer)
{
	(void)arg;
	CHECK_EQ(answer->err, ERR_OK);
	answers++;
	buf_reset(&last_reply);
	buf_put_slice(&last_reply, answer->body);
}

static void
ask(struct agent *a, enum method method, const void *request)
{
	edge_ask(a->httpd, method, method_rows[method].request, request,
	    PATIENCE, on_answer, NULL);
	asked++;
	settle(a);
}

static void
session_make(struct agent *a, const char *id, const char *node)
{
	const struct register_request n = { .node = T(node),
		.address = T("10.0.0.1") };
	struct session_request r = { .op = T("create") };

	r.session.id = T(id);
	r.session.node = T(node);
	r.session.lock_delay = SECONDS(15);
	agent_apply(a, FSM_REGISTER, &register_request_type, &n);
	agent_apply(a, FSM_SESSION, &session_request_type, &r);
}

/* Each has other flags, since a write that changes nothing is not proposed. */
static struct kvs_request
lock_by(const char *session)
{
	static uint64_t flags;
	struct kvs_request r = { .op = T("lock") };

	r.dir_ent.flags = ++flags;
	r.dir_ent.key = T("k");
	r.dir_ent.session = T(session);
	return (r);
}

/* S1 holds "k", and S2 wants it. */
static void
begin(struct agent *a)
{
	const struct kvs_request lock = lock_by(S1);

	asked = answers = 0;
	agent_init(a, raftd_handlers);
	agent_serve(a, handlers);
	session_make(a, S1, "n1");
	session_make(a, S2, "n2");
	agent_apply(a, FSM_KVS, &kvs_request_type, &lock);
}

static void
session_end(struct agent *a, const char *id)
{
	struct session_request r = { .op = T("destroy") };

	r.session.id = T(id);
	ask(a, METHOD_Session_Apply, &r);
}

static bool
is_locked(struct agent *a)
{
	return (KV_OF(kv_find(a->c.state, T("k")))->session.size > 0);
}

/* The end of S1 is in the log, but not applied yet. */
static void
test_lock_waits_for_the_end_of_a_session(void)
{
	const struct kvs_request lock = lock_by(S2);
	struct agent a;

	begin(&a);
	session_end(&a, S1);
	ask(&a, METHOD_KVS_Apply, &lock);
	CHECK_EQ(proposal_count, 1);
	CHECK_EQ(answers, 0);
	commit(&a);
	commit(&a); /* of the lock, if it was proposed */
	CHECK_EQ(answers, 2);
	CHECK(slice_is(buf_slice(&last_reply), "\xc2")); /* false */
	CHECK(!is_locked(&a));
	agent_deinit(&a);
}

static void
test_transaction_waits_too(void)
{
	struct txn_kv_op lock = { .verb = T("lock") };
	struct txn_op op = { .kv = &lock };
	const struct txn_request r = { .ops = { &op, 1 } };
	struct txn_response reply;
	struct arena arena = { 0 };
	struct agent a;

	lock.dir_ent = lock_by(S2).dir_ent;
	begin(&a);
	session_end(&a, S1);
	ask(&a, METHOD_Txn_Apply, &r);
	commit(&a);
	commit(&a);
	CHECK_EQ(answers, 2);
	CHECK_EQ(type_decode_all(&txn_response_type, buf_slice(&last_reply),
		     &arena, &reply),
	    ERR_OK);
	CHECK_EQ(reply.errors.count, 1);
	CHECK(!is_locked(&a));
	arena_deinit(&arena);
	agent_deinit(&a);
}

/* S1 ends in the transaction that locks its key for S2. */
static void
test_end_and_lock_in_one_transaction(void)
{
	struct txn_node_op delete = { .verb = T("delete") };
	struct txn_kv_op lock = { .verb = T("lock") };
	struct txn_op ops[] = { { .node = &delete }, { .kv = &lock } };
	const struct txn_request r = { .ops = { ops, 2 } };
	struct agent a;

	delete.node.node = T("n1");
	lock.dir_ent = lock_by(S2).dir_ent;
	begin(&a);
	ask(&a, METHOD_Txn_Apply, &r);
	CHECK_EQ(answers, 1);
	CHECK_EQ(proposal_count, 0);
	CHECK(is_locked(&a));	    /* by S1, as before */
	delete.node.node = T("n3"); /* ends no session */
	lock.dir_ent = lock_by(S1).dir_ent;
	ask(&a, METHOD_Txn_Apply, &r);
	CHECK_EQ(proposal_count, 1);
	commit(&a);
	agent_deinit(&a);
}

/* Other writes do not wait, and neither do locks if no session may end. */
static void
test_only_locks_wait(void)
{
	struct kvs_request set = { .op = T("set") };
	const struct kvs_request lock = lock_by(S1);
	struct agent a;

	set.dir_ent.key = T("other");
	begin(&a);
	ask(&a, METHOD_KVS_Apply, &set);
	ask(&a, METHOD_KVS_Apply, &lock);
	CHECK_EQ(proposal_count, 2);
	session_end(&a, S2);
	ask(&a, METHOD_KVS_Apply, &set);
	CHECK_EQ(proposal_count, 4);
	commit(&a);
	CHECK_EQ(answers, 4);
	agent_deinit(&a);
}

int
main(void)
{
	log_set_level(LOG_LEVEL_NONE);
	RUN(test_lock_waits_for_the_end_of_a_session);
	RUN(test_transaction_waits_too);
	RUN(test_end_and_lock_in_one_transaction);
	RUN(test_only_locks_wait);
	buf_deinit(&last_reply);
	return (tap_done());
}
