/* Large answers over an edge: their offers, their parts, and their turns. */
#include "common/ipc/ipc_large.h"
#include "ends.h"

static void
test_large_answer_comes_in_pieces(void)
{
	begin();
	server.reply_size = 5 * IPC_FRAME_BYTES_MAX + 17;
	ask(METHOD_KVS_Get, "a", PATIENCE_MS);
	ask(METHOD_KVS_Get, "b", PATIENCE_MS);
	CHECK(turn_until(&client.answers, 2, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_OK);
	CHECK(client.last_size > server.reply_size);
	end();
}

static void
test_small_answer_overtakes_an_offered_one(void)
{
	begin();
	ask(METHOD_KVS_ListKeys, "a", PATIENCE_MS);
	ask(METHOD_KVS_Get, "b", PATIENCE_MS);
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	CHECK(client.last_size < 1000);
	CHECK(turn_until(&client.answers, 2, PATIENCE_MS));
	CHECK_EQ(client.last_size, IPC_HUGE_BYTES + 17);
	CHECK_EQ(client.last_stamps, 1);
	CHECK_EQ(edge_offered_bytes(server.edge), 0);
	end();
}

static void
test_offer_waits_for_room_or_is_cancelled(void)
{
	uint64_t id;

	begin();
	edge_set_backlog(client.edge, IPC_BACKLOG_HUGE_BYTES);
	id = ask(METHOD_KVS_ListKeys, "a", PATIENCE_MS);
	ask(METHOD_KVS_ListKeys, "b", PATIENCE_MS);
	ask(METHOD_KVS_Get, "c", PATIENCE_MS);
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	CHECK(!turn_until(&client.answers, 2, 300));
	CHECK_EQ(edge_offered_bytes(server.edge), 2 * (IPC_HUGE_BYTES + 20));
	edge_cancel(client.edge, id);
	edge_set_backlog(client.edge, 0);
	CHECK(turn_until(&client.answers, 2, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_OK);
	CHECK_EQ(edge_offered_bytes(server.edge), 0);
	end();
}

static bool is_gate_open;

static bool
gate(void *arg, size_t size)
{
	CHECK(arg == &client);
	CHECK_EQ(size, IPC_HUGE_BYTES + 17);
	return (is_gate_open);
}

static void
test_gate_holds_back_only_its_own_answer(void)
{
	begin();
	is_gate_open = false;
	edge_gate(
	    client.edge, ask(METHOD_KVS_ListKeys, "a", PATIENCE_MS), gate);
	ask(METHOD_KVS_ListKeys, "b", PATIENCE_MS);
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	CHECK_EQ(edge_offered_bytes(server.edge), IPC_HUGE_BYTES + 20);
	CHECK_EQ(client.edge->pulled_huge_bytes, 0);
	CHECK_EQ(edge_offers(server.edge, NULL, IPC_HUGE_BYTES).all, 0);
	/* The offer of a slow reader counts only once the reserve is full. */
	edge_set_reserve(server.edge, 2 * IPC_HUGE_BYTES);
	AWAIT(edge_offered_bytes(server.edge) == 0,
	    turn_until(&client.answers, 2, 10));
	edge_set_reserve(server.edge, IPC_HUGE_BYTES);
	CHECK_EQ(edge_offered_bytes(server.edge), IPC_HUGE_BYTES + 20);
	is_gate_open = true;
	CHECK(turn_until(&client.answers, 2, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_OK);
	end();
}

static void
on_done_and_full(void *arg, const struct answer *answer)
{
	on_done(arg, answer);
	edge_set_backlog(client.edge, IPC_BACKLOG_BYTES);
}

/* The backlog comes in time for the second answer, and its sender knows that
 * the first is still held. */
static void
test_huge_answers_are_fetched_one_by_one(void)
{
	const struct key_request q = { .key = SLICE("a") };

	begin();
	for (int i = 0; i < 2; i++)
		edge_ask(client.edge, METHOD_KVS_ListKeys, &key_request_type,
		    &q, MILLISECONDS(PATIENCE_MS), on_done_and_full, &client);
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	ask(METHOD_KVS_Get, "c", PATIENCE_MS);
	CHECK(turn_until(&client.answers, 2, PATIENCE_MS));
	CHECK(client.last_size < 1000);
	CHECK_EQ(edge_offered_bytes(server.edge), IPC_HUGE_BYTES + 20);
	CHECK_EQ(edge_lent_bytes(server.edge), IPC_HUGE_BYTES + 20);
	edge_set_backlog(client.edge, 0);
	CHECK(turn_until(&client.answers, 3, PATIENCE_MS));
	edge_set_backlog(client.edge, 0);
	AWAIT(edge_lent_bytes(server.edge) == 0,
	    turn_until(&client.answers, 4, 10));
	end();
}

/* The sender may have held back the next answer while this one was in its
 * queue. No event tells it that the queue is empty again. */
static void
test_room_in_the_queue_brings_a_turn(void)
{
	begin();
	ask(METHOD_KVS_Get, "a", PATIENCE_MS);
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	server.reply_size = 70000;
	ask(METHOD_KVS_Get, "b", PATIENCE_MS);
	edge_flush(client.edge);
	AWAIT(edge_queue_size(server.edge) > server.reply_size &&
		  !ev_is_active(&server.edge->more),
	    ev_run(loop, EVRUN_NOWAIT));
	edge_flush(server.edge);
	CHECK_EQ(edge_queue_size(server.edge), 0);
	CHECK(ev_is_active(&server.edge->more));
	CHECK(turn_until(&client.answers, 2, PATIENCE_MS));
	end();
}

int
main(void)
{
	ends_init();
	RUN(test_large_answer_comes_in_pieces);
	RUN(test_small_answer_overtakes_an_offered_one);
	RUN(test_offer_waits_for_room_or_is_cancelled);
	RUN(test_gate_holds_back_only_its_own_answer);
	RUN(test_huge_answers_are_fetched_one_by_one);
	RUN(test_room_in_the_queue_brings_a_turn);
	ends_deinit();
	return (tap_done());
}
