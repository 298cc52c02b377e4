/*
 * One end of an edge, the connection between catalogd and another daemon: an
 * NN_PAIR socket over ipc:// that carries batches of frames.
 *
 * A nanomsg message is a batch: a header (magic, number of the protocol, the
 * sender's epoch, the epoch that the sender knows the receiver by), then
 * frames. An epoch is a random number that a process chooses at its start.
 * Frames are gathered during a turn of the event loop and leave together at its
 * end (edge_flush). Nothing is sent while an edge is idle. While requests are
 * open, the loss of the connection shows that the peer is dead; otherwise the
 * new epoch of its replacement does.
 *
 * Delivery   at most once: what was on its way to a peer that dies is lost, and
 *            open requests then end with ERR_PEER_GONE
 * Restart    a daemon that ends as planned closes its edges first. It answers
 *            all calls that may not be repeated, while its peer keeps new ones
 *            for the replacement (ipc_close.c)
 * Builds     each end names its methods at the start, so their tables may
 * differ Bounds     limits.h, IPC_*; if a queue is full, ERR_FULL is returned
 * at once Fairness   an edge handles its peer's frames for at most IPC_TURN_MS
 * per turn of the loop, and reads none while unread answers fill the queue to
 *            that peer: no peer can starve another edge or fill our memory
 * Violation  a frame that the edge may not carry is dropped and logged with the
 *            peer's pid. It never kills catalogd: ipc_guard.h drops bytes that
 *            would make nanomsg abort. After IPC_VIOLATIONS_MAX violations of
 *            one process within IPC_VIOLATIONS_MS, the edge is cut for that
 *            process: for IPC_CUT_MS, and twice as long each further time. The
 *            process that replaces it is served at once (ipc_violation.c). The
 *            other daemons do not guard against catalogd, because whoever takes
 *            over catalogd already has everything that they hold
 * Source     nanomsg 1.1.5
 */
#ifndef COMMON_IPC_H
#define COMMON_IPC_H

#include <ev.h>

#include "common/base/arena.h"
#include "common/base/bytes.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/idmap.h"
#include "common/metrics/metrics_table.h"
#include "rpc_methods.h"

struct edge;
struct call;
struct daemon;

/* --- Answering requests. --- */

/* Handles a request or notice. `request` was decoded by the method's type and
 * lives, like call->arena, until the call is answered. A notice (node.id 0)
 * ends when the handler returns, and must not be answered. */
typedef void call_fn(struct daemon *, struct call *, const void *request);

/* What a call has cost a server so far (catalogd/status/meter.h). */
struct call_cost {
	struct meter *meter; /* lent; NULL if the call is not counted */
	const void *request;
	struct duration work;
	bool is_forwarded; /* another server counts the call */
};

struct call {
	struct idmap_node node; /* node.id: the caller's; 0 for a notice */
	struct edge *edge;	/* lent */
	enum method method;
	struct slice body;  /* the encoded request; lives as long as the call */
	struct arena arena; /* for the answer's parts; freed with the call */
	struct instant deadline;
	struct instant begun; /* when the request came */
	/* 0, or 1 + the id of the metric that gets the call's duration; see
	 * call_measure(). */
	uint16_t measured;
	/* Set by code that answers the call later (a watch, a forwarded
	 * request). It runs once if the caller gives up or dies; the call is
	 * then freed and must not be answered. If it is NULL, the call stays
	 * until it is answered, and the answer is dropped. */
	void (*on_cancel)(struct call *);
	/* The caller repeats it if we end, so a closing edge does not wait for
	 * it. At first what method_may_repeat() says. */
	bool may_repeat;
	void *keeper;  /* for the use of the code that set on_cancel */
	void *forward; /* for the use of edge_config.intercept */
	void *trial;   /* likewise */
	void (*on_free)(struct call *); /* runs however the call ends */
	size_t answer_size;		/* for on_free; 0 without an answer */
	/* Only catalogd sets these three. */
	struct slice agent; /* the sender, once it was sought */
	bool is_throttled;  /* a limit of rates has refused the call */
	struct call_cost cost;
	/* private to ipc.c */
	struct buf stamps;
	size_t held;	/* what the call adds to the edge's held_bytes */
	bool is_orphan; /* the caller has gone; the answer is dropped */
};

/* Adds the call's duration to this metric (metrics.h) when it ends. */
void call_measure(struct call *, enum metric_id);
/* Each of the next five functions answers the call, which ends and frees it. */
void call_answer(struct call *, const struct type *, const void *reply);
void call_answer_bytes(struct call *, struct slice reply); /* encoded */
/* Takes the buffer, which has the encoded reply from offset `from` on. A large
 * reply is not copied at once, and later frames may overtake it. */
void call_answer_buf(struct call *, struct buf *, size_t from);
/* The text is Consul's, as it goes over the wire: "Missing node registration".
 */
void call_fail(struct call *, const char *format, ...) PRINTF_LIKE(2, 3);
void call_fail_text(struct call *, struct slice text);
/* Returns whether the caller has given up or died. */
bool call_is_orphan(const struct call *);
/* Says that the answer may be cached as long as this bucket of the generation
 * page (genpage.h) has this generation; may be called several times before
 * answering. Answers without stamps, and errors, must not be cached. */
void call_stamp(struct call *, uint32_t bucket, uint64_t generation);

/* --- Sending requests. --- */

struct stamp {
	uint32_t bucket;
	uint64_t generation;
};

struct answer {
	enum err err;	   /* OK; REFUSED: see text; PEER_GONE, TIMEOUT, FULL */
	struct slice text; /* error text, for any err but OK */
	struct slice body; /* encoded reply; valid until answer_fn returns */
	const struct stamp *stamps; /* lent likewise */
	size_t stamp_count;
	struct buf *storage; /* private to answer_take() */
};

/* Returns the body in a buffer that the caller owns; a large one is not
 * copied. */
struct buf answer_take(const struct answer *);

typedef void answer_fn(void *arg, const struct answer *);

/* Send a request. `done` is called exactly once, never before this returns.
 * Returns an id for edge_cancel(), after which `done` is not called. */
uint64_t edge_ask(struct edge *, enum method, const struct type *,
    const void *request, struct duration deadline, answer_fn *done, void *arg);
uint64_t edge_ask_bytes(struct edge *, enum method, struct slice request,
    struct duration deadline, answer_fn *done, void *arg);
void edge_cancel(struct edge *, uint64_t id);
/* Send a notice. ERR_FULL or ERR_PEER_GONE if it can't be sent now. */
enum err edge_notify(
    struct edge *, enum method, const struct type *, const void *notice);

/* --- The edge itself (daemon.c opens, flushes and closes). --- */

struct guard_calls; /* ipc_guard.h */

struct edge_config {
	struct daemon *daemon; /* lent; passed to the handlers */
	struct ev_loop *loop;  /* lent */
	enum daemon_id self;
	enum daemon_id peer;
	const char *path; /* of the socket file; lent for the call */
	bool is_binder;	  /* catalogd */
	const struct guard_calls *guard; /* of a binder; may be NULL */
	call_fn *const *handlers;	 /* METHOD_COUNT of them; lent */
	/* Called before each handler. Returns true if it takes the call: then
	 * it calls the handler itself, now, later or never. May be NULL. */
	bool (*intercept)(struct daemon *, struct call *, const void *request);
	/* The peer has connected with a new epoch, or is gone. */
	void (*on_peer)(struct daemon *, struct edge *, bool is_up);
	/* Only for catalogd, which binds the sockets: nanomsg accepts no
	 * connection on this edge any more until this process is restarted
	 * (ipc_guard.h). May be NULL. */
	void (*on_stuck)(struct daemon *, struct edge *);
};

struct edge *edge_new(const struct edge_config *);
void edge_free(struct edge *);
void edge_flush(struct edge *); /* end of a turn: send the frames */
/* Watch the peer's connection although no request is open, because we wait for
 * notices from it. */
void edge_expect(struct edge *, bool is_waiting);
bool edge_is_up(const struct edge *);
/* Is the edge up, and does nanomsg still have its connection? This is the
 * earliest sign that a peer has died. */
bool edge_is_connected(const struct edge *);
/* Is the peer about to end? Notices still reach it, new requests do not. */
bool edge_is_peer_closing(const struct edge *);
enum daemon_id edge_peer(const struct edge *);
size_t edge_queue_size(const struct edge *); /* bytes waiting to leave */
/* Returns the bytes of large replies that the peer has yet to fetch. */
size_t edge_offered_bytes(const struct edge *);
/* Say how many bytes of earlier replies this daemon still holds. Further large
 * ones wait at the peer while that is too much (IPC_BACKLOG_BYTES). */
void edge_set_backlog(struct edge *, size_t bytes);

/* --- A planned end, in two steps (drain.c takes them). --- */

/* Ask the peer to keep new requests for our replacement. Returns true once it
 * does, and all calls are answered that may not be repeated. */
bool edge_close(struct edge *);
/* Say that nothing follows. Returns true once the peer has all that we sent. */
bool edge_leave(struct edge *);

#endif
