/* Both ends of an edge in one process: requests, lost peers, sizes,
 * violations. */
#include <nanomsg/nn.h>
#include <nanomsg/pair.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "catalogd/guard.h"
#include "common/base/limits.h"
#include "common/ipc/ipc.h"
#include "common/ipc/ipc_edge.h"
#include "common/ipc/ipc_frame.h"
#include "common/ipc/longpoll.h"
#include "common/log/log.h"
#include "tests/lib/await.h"
#include "tests/lib/tap.h"

/* One end of the edge: `catalogd` answers, `httpd` sends requests. */
struct end {
	struct edge *edge;
	unsigned ups;
	unsigned downs;
	unsigned answers;
	unsigned kept; /* calls that stay open */
	unsigned cancels;
	unsigned notices;
	unsigned writes;
	struct call *write; /* the last one */
	enum err last_err;
	struct buf last_text;
	size_t last_size;
	size_t last_stamps;
	size_t reply_size;
};

static struct ev_loop *loop;
static char path[128];
static struct end server, client;

/* The guard replaces the other functions that a daemon's end needs. */
int
connect(int fd, const struct sockaddr *to, socklen_t size)
{
	return (direct_connect(fd, to, size));
}

static struct end *
end_of(struct edge *edge)
{
	return (edge_peer(edge) == DAEMON_httpd ? &server : &client);
}

static void
on_peer(struct daemon *d, struct edge *edge, bool is_up)
{
	(void)d;
	if (is_up)
		end_of(edge)->ups++;
	else
		end_of(edge)->downs++;
}

/* KVS.Get answers with one entry of reply_size bytes, or is refused. */
static void
on_get(struct daemon *d, struct call *call, const void *request)
{
	const struct key_request *q = request;
	struct dir_entry entry = { .key = q->key };
	struct indexed_dir_entries reply = { .entries = { &entry, 1 } };

	(void)d;
	if (slice_is(q->key, "refuse")) {
		call_fail(call, "no key %d", 7);
		return;
	}
	entry.value = slice(arena_alloc(&call->arena, server.reply_size + 1),
	    server.reply_size);
	call_stamp(call, 5, 77);
	call_stamp(call, 6, 78);
	call_answer(call, &indexed_dir_entries_type, &reply);
}

static void
on_kept_cancel(struct call *call)
{
	(void)call;
	server.cancels++;
}

/* KVS.List is never answered, so that it stays open. */
static void
on_list(struct daemon *d, struct call *call, const void *request)
{
	(void)d;
	(void)request;
	server.kept++;
	call->on_cancel = on_kept_cancel;
}

static void
on_notice(struct daemon *d, struct call *call, const void *request)
{
	const struct edge_monitor *q = request;

	(void)d;
	(void)call;
	server.notices += q->level == 3;
}

/* KVS.ListKeys offers a huge reply, which follows three other bytes. */
static void
on_keys(struct daemon *d, struct call *call, const void *request)
{
	struct buf reply = { 0 };

	(void)d;
	(void)request;
	memset(buf_extend(&reply, IPC_HUGE_BYTES + 20), 1, IPC_HUGE_BYTES + 20);
	call_stamp(call, 5, 77);
	call_answer_buf(call, &reply, 3);
}

/* KVS.Apply may not be repeated; the test answers it. */
static void
on_write(struct daemon *d, struct call *call, const void *request)
{
	(void)d;
	(void)request;
	server.writes++;
	server.write = call;
}

static call_fn *const handlers[METHOD_COUNT] = {
	[METHOD_KVS_Apply] = on_write,
	[METHOD_KVS_ListKeys] = on_keys,
	[METHOD_KVS_Get] = on_get,
	[METHOD_KVS_List] = on_list,
	[METHOD_Edge_Monitor] = on_notice,
};

static struct edge *
open_end(enum daemon_id self)
{
	struct edge_config config = {
		.loop = loop,
		.self = self,
		.peer =
		    self == DAEMON_catalogd ? DAEMON_httpd : DAEMON_catalogd,
		.path = path,
		.is_binder = self == DAEMON_catalogd,
		.guard = self ? &edge_guard : NULL,
		.handlers = handlers,
		.on_peer = on_peer,
	};

	return (edge_new(&config));
}

static void
on_done(void *arg, const struct answer *answer)
{
	struct end *end = arg;

	end->answers++;
	end->last_err = answer->err;
	end->last_size = answer->body.size;
	end->last_stamps = answer->stamp_count;
	buf_reset(&end->last_text);
	buf_put_slice(&end->last_text, answer->text);
}

static void
on_time_up(struct ev_loop *l, ev_timer *w, int events)
{
	(void)w;
	(void)events;
	ev_break(l, EVBREAK_ALL);
}

/* Run the event loop until *counter reaches `count`, for at most `ms`. */
static bool
turn_until(const unsigned *counter, unsigned count, unsigned ms)
{
	struct instant end = instant_add(instant_now(), MILLISECONDS(ms));
	ev_timer limit;

	while (*counter < count && instant_before(instant_now(), end)) {
		if (server.edge != NULL)
			edge_flush(server.edge);
		if (client.edge != NULL)
			edge_flush(client.edge);
		ev_timer_init(&limit, on_time_up, 0.01, 0);
		ev_timer_start(loop, &limit);
		ev_run(loop, EVRUN_ONCE);
		ev_timer_stop(loop, &limit);
	}
	return (*counter >= count);
}

static uint64_t
ask(enum method method, const char *key, unsigned deadline_ms)
{
	struct key_request q = { .key = slice_of_text(key) };

	return (edge_ask(client.edge, method, &key_request_type, &q,
	    MILLISECONDS(deadline_ms), on_done, &client));
}

static void
begin(void)
{
	buf_deinit(&client.last_text);
	server = (struct end){ .edge = open_end(DAEMON_catalogd) };
	client = (struct end){ .edge = open_end(DAEMON_httpd) };
}

static void
end(void)
{
	edge_free(client.edge);
	edge_free(server.edge);
	client.edge = server.edge = NULL;
}

static void
test_request_is_answered_with_stamps(void)
{
	begin();
	server.reply_size = 3;
	ask(METHOD_KVS_Get, "a", PATIENCE_MS);
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_OK);
	CHECK_EQ(client.last_stamps, 2);
	CHECK_EQ(client.ups, 1);
	CHECK_EQ(server.ups, 1);
	end();
}

/* More messages wait than an edge reads in one turn, and no other follows. */
static void
test_messages_of_many_turns_are_all_read(void)
{
	begin();
	ask(METHOD_KVS_Get, "a", PATIENCE_MS);
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	for (unsigned i = 0; i < 100; i++) {
		ask(METHOD_KVS_List, "a", PATIENCE_MS);
		edge_flush(client.edge);
	}
	CHECK(turn_until(&server.kept, 100, PATIENCE_MS));
	AWAIT(server.edge->direct.is_filled, turn_until(&server.kept, 101, 10));
	end();
}

static void
test_refusal_carries_its_text(void)
{
	begin();
	ask(METHOD_KVS_Get, "refuse", PATIENCE_MS);
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_REFUSED);
	CHECK(strcmp(buf_text(&client.last_text), "no key 7") == 0);
	end();
}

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

static void
test_deadline_cancels_at_the_other_end(void)
{
	begin();
	CHECK(turn_until(&client.ups, 1, PATIENCE_MS));
	ask(METHOD_KVS_List, "a", 300);
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_TIMEOUT);
	CHECK(turn_until(&server.cancels, 1, PATIENCE_MS));
	end();
}

static void
test_cancelled_request_is_not_answered(void)
{
	uint64_t id;

	begin();
	id = ask(METHOD_KVS_List, "a", 60000);
	CHECK(turn_until(&server.kept, 1, PATIENCE_MS));
	edge_cancel(client.edge, id);
	CHECK(turn_until(&server.cancels, 1, PATIENCE_MS));
	CHECK_EQ(client.answers, 0);
	end();
}

static void
test_death_of_the_server_fails_open_requests(void)
{
	begin();
	ask(METHOD_KVS_List, "a", 60000);
	CHECK(turn_until(&server.kept, 1, PATIENCE_MS));
	edge_free(server.edge);
	server.edge = NULL;
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_PEER_GONE);
	/* A request that is made while the peer is away waits for its
	 * replacement. */
	ask(METHOD_KVS_Get, "a", PATIENCE_MS);
	turn_until(&client.answers, 2, 50);
	server.edge = open_end(DAEMON_catalogd);
	CHECK(turn_until(&client.answers, 2, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_OK);
	CHECK_EQ(client.ups, 2);
	CHECK_EQ(client.downs, 1);
	end();
}

/* A loop that asks by `method`, and goes on with `index` after each reply. */
struct polling {
	struct longpoll poll;
	enum method method;
	uint64_t index;
	uint64_t asked_index; /* of the last request */
	unsigned asks;
};

static void
polling_ask(void *arg)
{
	struct polling *p = arg;

	p->asks++;
	p->asked_index = p->poll.pace.index;
	longpoll_send(&p->poll, p->method,
	    &(struct key_request){ .key = SLICE("a") }, PATIENCE);
}

static void
polling_done(void *arg, const struct answer *answer)
{
	struct polling *p = arg;
	const struct indexed_dir_entries *reply = p->poll.reply;

	on_done(&client, answer);
	if (answer->err != ERR_OK) {
		longpoll_retry(&p->poll);
		return;
	}
	CHECK(slice_is(reply->entries.items[0].key, "a"));
	longpoll_next(&p->poll, p->index);
}

static const struct longpoll_kind polling_kind = { polling_ask, polling_done,
	{ .retry_ms = 1, .retry_max_ms = 1 } };

static void
test_loop_drops_its_index_if_a_request_is_lost(void)
{
	struct polling p = { .method = METHOD_KVS_Get, .index = 70 };

	begin();
	longpoll_start(&p.poll, &polling_kind, client.edge, &p);
	p.method = METHOD_KVS_List;
	CHECK(turn_until(&server.kept, 1, PATIENCE_MS));
	CHECK_EQ(p.asked_index, 70);
	edge_free(server.edge);
	server.edge = NULL;
	CHECK(turn_until(&p.asks, 3, PATIENCE_MS));
	CHECK_EQ(p.asked_index, 0);
	CHECK_EQ(client.answers, 1);
	server.edge = open_end(DAEMON_catalogd);
	CHECK(turn_until(&server.kept, 2, PATIENCE_MS));

	p.poll.pace.index = 70;
	longpoll_pause(&p.poll, SECONDS(0));
	CHECK(turn_until(&server.kept, 3, PATIENCE_MS));
	CHECK_EQ(p.asked_index, 0);
	CHECK_EQ(server.cancels, 2); /* the first by the server's end */
	longpoll_stop(&p.poll);
	CHECK(!longpoll_is_active(&p.poll));
	CHECK(turn_until(&server.cancels, 3, PATIENCE_MS));
	end();
}

static void
test_loop_counts_a_malformed_reply_as_a_failure(void)
{
	struct polling p = { .method = METHOD_KVS_List };

	begin();
	longpoll_start(&p.poll, &polling_kind, client.edge, &p);
	edge_cancel(client.edge, p.poll.ask_id);
	longpoll_done(&p.poll, &(struct answer){ .body = SLICE("\xc1") });
	CHECK_EQ(client.last_err, ERR_INVALID);
	CHECK_EQ(p.poll.pace.failures, 1);
	longpoll_wake(&p.poll);
	CHECK_EQ(p.asks, 1);
	CHECK(turn_until(&p.asks, 2, PATIENCE_MS));
	longpoll_stop(&p.poll);
	end();
}

/* Returns the client's next connection, after nanomsg's greeting to it. */
static int
greet(int listener)
{
	struct instant end =
	    instant_add(instant_now(), MILLISECONDS(PATIENCE_MS));
	int fd;

	while ((fd = accept(listener, NULL, NULL)) < 0 &&
	       instant_before(instant_now(), end))
		turn_until(&client.ups, 1, 1);
	CHECK(fd >= 0);
	(void)send(fd, "\0SP\0\0\x10\0\0", 8, MSG_NOSIGNAL);
	return (fd);
}

static void
test_only_a_dead_connection_is_given_up_soon(void)
{
	int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0), fd;
	struct sockaddr_un at = { .sun_family = AF_UNIX };

	memcpy(at.sun_path, path, strlen(path));
	unlink(path);
	CHECK_EQ(bind(listener, (struct sockaddr *)&at, sizeof(at)), 0);
	CHECK_EQ(listen(listener, 8), 0);
	buf_deinit(&client.last_text);
	client = (struct end){ .edge = open_end(DAEMON_httpd) };
	fd = greet(listener);
	turn_until(&client.ups, 1, 300);
	CHECK(accept(listener, NULL, NULL) < 0);
	/* nanomsg misses the end of some of these connections. */
	for (int i = 0; i < 3; i++) {
		close(fd);
		fd = greet(listener);
	}
	close(fd);
	close(listener);
	server = (struct end){ .edge = open_end(DAEMON_catalogd) };
	CHECK(turn_until(&client.ups, 1, PATIENCE_MS));
	end();
}

static void
test_death_of_the_caller_cancels_its_requests(void)
{
	begin();
	ask(METHOD_KVS_List, "a", 60000);
	CHECK(turn_until(&server.kept, 1, PATIENCE_MS));
	edge_free(client.edge);
	client.edge = NULL;
	CHECK(turn_until(&server.cancels, 1, PATIENCE_MS));
	client.edge = open_end(DAEMON_httpd);
	ask(METHOD_KVS_Get, "a", PATIENCE_MS);
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_OK);
	end();
}

static void
write_ask(void)
{
	edge_ask(client.edge, METHOD_KVS_Apply, &kvs_request_type,
	    &(struct kvs_request){ 0 }, SECONDS(60), on_done, &client);
}

static void
write_answer(void)
{
	call_answer(server.write, &boolean_type, &(struct boolean){ true });
}

static void
turn_once(void)
{
	unsigned never = 0;

	(void)turn_until(&never, 1, 1);
}

static void
test_planned_end_loses_no_write(void)
{
	begin();
	ask(METHOD_KVS_List, "a", 60000);
	CHECK(turn_until(&server.kept, 1, PATIENCE_MS));
	/* This write crosses the word that the edge is closing. */
	write_ask();
	CHECK(!edge_close(server.edge));
	CHECK(turn_until(&server.writes, 1, PATIENCE_MS));
	AWAIT(server.edge->stage == EDGE_CLOSED, turn_once());
	write_ask();
	CHECK(!turn_until(&server.writes, 2, 50));
	CHECK(!edge_close(server.edge));
	write_answer();
	CHECK(edge_close(server.edge)); /* although the read is open */
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_OK);
	AWAIT(edge_leave(server.edge), turn_once());
	CHECK_EQ(client.answers, 2);
	CHECK_EQ(client.last_err, ERR_PEER_GONE);
	edge_free(server.edge);
	server.edge = open_end(DAEMON_catalogd);
	CHECK(turn_until(&server.writes, 2, PATIENCE_MS));
	write_answer();
	CHECK(turn_until(&client.answers, 3, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_OK);
	CHECK_EQ(server.kept, 1);
	end();
}

static void
test_notice_arrives_and_forbidden_method_does_not(void)
{
	struct edge_monitor monitor = { .level = 3 };
	struct key_request q = { .key = SLICE("a") };

	begin();
	CHECK_EQ(edge_notify(client.edge, METHOD_Edge_Monitor,
		     &edge_monitor_type, &monitor),
	    ERR_PEER_GONE);
	CHECK(turn_until(&client.ups, 1, PATIENCE_MS));
	CHECK_EQ(edge_notify(client.edge, METHOD_Edge_Monitor,
		     &edge_monitor_type, &monitor),
	    ERR_OK);
	CHECK(turn_until(&server.notices, 1, PATIENCE_MS));
	/* httpd may not send Raft.Submit: it is dropped, and the edge goes
	 * on. */
	edge_ask(client.edge, METHOD_Raft_Submit, &key_request_type, &q,
	    MILLISECONDS(100), on_done, &client);
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_TIMEOUT);
	ask(METHOD_KVS_Get, "a", PATIENCE_MS);
	CHECK(turn_until(&client.answers, 2, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_OK);
	end();
}

/* --- A malicious peer, which writes its batches itself. --- */

static uint64_t raw_to; /* the server's epoch, after its HELLO */

/* Read the server's messages and remember its epoch. */
static void
raw_listen(int raw)
{
	struct batch_head head;

	while (
	    nn_recv(raw, &head, sizeof(head), NN_DONTWAIT) >= (int)sizeof(head))
		raw_to = head.from_epoch;
}

static int
raw_open(void)
{
	char url[sizeof(path) + sizeof("ipc://")];
	int raw = nn_socket(AF_SP, NN_PAIR);

	snprintf(url, sizeof(url), "ipc://%s", path);
	CHECK(raw >= 0 && nn_connect(raw, url) >= 0);
	raw_to = 0;
	for (unsigned i = 0; i < PATIENCE_MS / 20 && raw_to == 0; i++) {
		(void)turn_until(&server.ups, 1, 20);
		raw_listen(raw);
	}
	CHECK(raw_to != 0);
	return (raw);
}

static void
raw_send(int raw, uint32_t protocol, uint64_t epoch, struct slice frames)
{
	struct batch_head head = {
		.magic = BATCH_MAGIC,
		.protocol = protocol,
		.from_epoch = epoch,
		.to_epoch = raw_to,
	};
	struct buf batch = { 0 };
	unsigned never = 0;

	buf_put(&batch, &head, sizeof(head));
	buf_put_slice(&batch, frames);
	/* This fails if the edge is cut. */
	(void)nn_send(raw, batch.data, batch.size, NN_DONTWAIT);
	buf_deinit(&batch);
	(void)turn_until(&never, 1, 30);
}

static void
raw_hello(int raw, uint32_t protocol, uint64_t epoch)
{
	struct buf frame = { 0 };

	hello_put(&frame, 0);
	raw_send(raw, protocol, epoch, buf_slice(&frame));
	buf_deinit(&frame);
}

/* The peer has a method that we lack, and another number for KVS.List. */
static void
test_methods_are_known_by_name(void)
{
	struct buf frames = { 0 };
	size_t begun = frame_begin(&frames);
	int64_t deadline = SECONDS(60).ns;
	int raw;

	server = (struct end){ .edge = open_end(DAEMON_catalogd) };
	raw = raw_open();
	buf_put_text(&frames, "KVS.Later\nKVS.List\n");
	frame_end(&frames, begun, FRAME_HELLO, 0, 0, 0);
	for (uint64_t id = 1; id <= 2; id++) {
		begun = frame_begin(&frames);
		buf_put(&frames, &deadline, sizeof(deadline));
		type_encode(
		    &key_request_type, &(struct key_request){ 0 }, &frames);
		frame_end(
		    &frames, begun, FRAME_CALL, 0, (enum method)(id - 1), id);
	}
	raw_send(raw, BATCH_PROTOCOL, 100, buf_slice(&frames));
	CHECK(turn_until(&server.kept, 1, PATIENCE_MS));
	CHECK_EQ(server.edge->calls.count, 1);
	CHECK_EQ(server.edge->violations.count, 0);
	buf_deinit(&frames);
	nn_close(raw);
	edge_free(server.edge);
	server.edge = NULL;
}

static void
test_peer_that_changes_its_protocol_is_cut(void)
{
	uint32_t protocol = BATCH_PROTOCOL;
	int raw;

	server = (struct end){ .edge = open_end(DAEMON_catalogd) };
	raw = raw_open();
	for (unsigned i = 0; i < IPC_EPOCHS_MAX; i++) {
		raw_hello(raw, protocol + 1, 100 + i);
		raw_hello(raw, protocol, 200 + i);
	}
	CHECK(turn_until(&server.ups, IPC_EPOCHS_MAX, PATIENCE_MS));
	for (unsigned i = 0; i < IPC_VIOLATIONS_MAX; i++) {
		raw_hello(raw, protocol + 1, 300 + i);
		raw_hello(raw, protocol, 400 + i);
	}
	AWAIT(server.downs == server.ups,
	    turn_until(&server.downs, server.ups, 10));
	CHECK(server.ups < IPC_EPOCHS_MAX + IPC_VIOLATIONS_MAX / 2);
	nn_close(raw);
	edge_free(server.edge);
	server.edge = NULL;
}

static void
raw_piece(int raw, enum frame_kind kind, uint8_t flags, uint64_t id)
{
	struct buf frame = { 0 };
	size_t begun = frame_begin(&frame);

	buf_put_text(&frame, "piece");
	frame_end(&frame, begun, kind, flags, METHOD_KVS_Get, id);
	raw_send(raw, BATCH_PROTOCOL, 100, buf_slice(&frame));
	buf_deinit(&frame);
}

/* Send pieces that do not belong together. `is_honest`: they are answers to
 * cancelled requests, which are no violation. */
static void
pieces_try(bool is_honest)
{
	int raw;

	server = (struct end){ .edge = open_end(DAEMON_catalogd) };
	raw = raw_open();
	raw_hello(raw, BATCH_PROTOCOL, 100);
	CHECK(turn_until(&server.ups, 1, PATIENCE_MS));
	for (unsigned i = 0; i <= IPC_VIOLATIONS_MAX; i++) {
		raw_piece(
		    raw, is_honest ? FRAME_ANSWER : FRAME_CALL, FRAME_MORE, 7);
		raw_piece(raw, FRAME_ANSWER, 0, 7);
	}
	CHECK(is_honest || turn_until(&server.downs, 1, PATIENCE_MS));
	CHECK_EQ(server.downs, is_honest ? 0 : 1);
	nn_close(raw);
	edge_free(server.edge);
	server.edge = NULL;
}

static void
test_pieces_belong_together(void)
{
	/* Answers to cancelled requests may come in pieces. */
	pieces_try(true);
	pieces_try(false);
}

static void
test_peer_with_endless_new_epochs_is_cut(void)
{
	int raw;

	server = (struct end){ .edge = open_end(DAEMON_catalogd) };
	raw = raw_open();
	for (unsigned i = 0; i < 3 * IPC_EPOCHS_MAX; i++)
		raw_hello(raw, BATCH_PROTOCOL, 100 + i);
	CHECK(turn_until(
	    &server.downs, IPC_EPOCHS_MAX + IPC_VIOLATIONS_MAX, PATIENCE_MS));
	CHECK_EQ(server.ups, IPC_EPOCHS_MAX + IPC_VIOLATIONS_MAX);
	CHECK_EQ(server.downs, server.ups);
	nn_close(raw);
	edge_free(server.edge);
	server.edge = NULL;
}

static void
test_full_queue_refuses_at_once(void)
{
	struct buf value = { 0 };
	struct key_request q = { 0 };

	begin();
	edge_free(server.edge);
	server.edge = NULL;
	memset(buf_extend(&value, KEY_BYTES_MAX), 'k', KEY_BYTES_MAX);
	q.key = buf_slice(&value);
	for (size_t i = 0; i <= IPC_QUEUE_BYTES_MAX / KEY_BYTES_MAX + 1; i++)
		edge_ask(client.edge, METHOD_KVS_Get, &key_request_type, &q,
		    MILLISECONDS(60000), on_done, &client);
	CHECK(turn_until(&client.answers, 1, PATIENCE_MS));
	CHECK_EQ(client.last_err, ERR_FULL);
	CHECK(client.edge->out.capacity < (size_t)IPC_QUEUE_BYTES_MAX / 4 * 5);
	end();
	buf_deinit(&value);
}

static void
test_batches_end_at_whole_frames(void)
{
	struct buf frames = { 0 };
	size_t one;

	for (unsigned i = 0; i < 3; i++) {
		size_t begun = frame_begin(&frames);

		buf_put_text(&frames, "payload");
		frame_end(&frames, begun, FRAME_CALL, 0, METHOD_KVS_Get, i);
	}
	one = frames.size / 3;
	CHECK_EQ(frames_fit(buf_slice(&frames), frames.size), frames.size);
	CHECK_EQ(frames_fit(buf_slice(&frames), 2 * one + 1), 2 * one);
	CHECK_EQ(frames_fit(buf_slice(&frames), 1), one);
	buf_deinit(&frames);
}

int
main(void)
{
	char folder[] = "/tmp/ipc_test.XXXXXX";

	if (mkdtemp(folder) == NULL)
		return (1);
	snprintf(path, sizeof(path), "%s/s", folder);
	log_set_level(LOG_LEVEL_NONE);
	loop = ev_default_loop(EVFLAG_NOENV);
	RUN(test_request_is_answered_with_stamps);
	RUN(test_messages_of_many_turns_are_all_read);
	RUN(test_refusal_carries_its_text);
	RUN(test_large_answer_comes_in_pieces);
	RUN(test_small_answer_overtakes_an_offered_one);
	RUN(test_offer_waits_for_room_or_is_cancelled);
	RUN(test_gate_holds_back_only_its_own_answer);
	RUN(test_huge_answers_are_fetched_one_by_one);
	RUN(test_deadline_cancels_at_the_other_end);
	RUN(test_cancelled_request_is_not_answered);
	RUN(test_death_of_the_server_fails_open_requests);
	RUN(test_loop_drops_its_index_if_a_request_is_lost);
	RUN(test_loop_counts_a_malformed_reply_as_a_failure);
	RUN(test_only_a_dead_connection_is_given_up_soon);
	RUN(test_death_of_the_caller_cancels_its_requests);
	RUN(test_planned_end_loses_no_write);
	RUN(test_methods_are_known_by_name);
	RUN(test_notice_arrives_and_forbidden_method_does_not);
	RUN(test_peer_that_changes_its_protocol_is_cut);
	RUN(test_pieces_belong_together);
	RUN(test_peer_with_endless_new_epochs_is_cut);
	RUN(test_full_queue_refuses_at_once);
	RUN(test_batches_end_at_whole_frames);
	buf_deinit(&client.last_text);
	unlink(path);
	rmdir(folder);
	return (tap_done());
}
