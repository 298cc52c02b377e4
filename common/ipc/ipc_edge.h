/* The state of an edge, for the files ipc*.c only. */
#ifndef COMMON_IPC_EDGE_H
#define COMMON_IPC_EDGE_H

#include <stdatomic.h>
#include <sys/queue.h>

#include "ipc.h"
#include "ipc_direct.h"
#include "ipc_frame.h"
#include "ipc_guard.h"
#include "common/base/limits.h"

/* The violations of a peer: what it sent although its edge may not carry it;
 * see ipc_violation.c. */
struct violations {
	unsigned count;	      /* since our start */
	unsigned recent;      /* since `since`, or since the last cut */
	pid_t pid;	      /* the process that committed the last ones */
	unsigned by_pid;      /* violations by `pid`; the first are logged */
	struct instant since; /* time of the first recent one */
	struct instant epochs_since;
	unsigned epochs;  /* new epochs since epochs_since */
	pid_t epochs_pid; /* the process that began them */
	unsigned cuts;	  /* in a row */
	struct instant cut_until;
	struct guard *guard; /* owned; NULL: we are not the binder */
	/* The last violation that the guard has seen, and its process. */
	_Atomic(const char *) seen;
	atomic_int seen_pid;
	atomic_uint seen_count;
	ev_async breach;
	ev_timer cut; /* active while the edge is cut */
};

/* How far this end has come with its planned end; see ipc_close.c. */
enum edge_stage {
	EDGE_OPEN,
	EDGE_CLOSING, /* FRAME_CLOSING was sent */
	EDGE_CLOSED,  /* the peer sends no more requests */
	EDGE_LEAVING, /* FRAME_GOODBYE was sent */
};

struct edge {
	struct edge_config config;
	char path[128];
	int socket;
	int endpoint;
	struct direct direct;
	uint64_t epoch;
	uint64_t peer_epoch; /* 0 while it is away */
	struct peer_methods methods;
	enum edge_stage stage;
	struct instant closing_since;
	bool is_peer_closing;
	struct buf kept; /* requests for the replacement of a closing peer */
	uint64_t last_id;
	struct buf out; /* frames waiting; from out_start on */
	size_t out_start;
	void *message;	      /* nanomsg's; the one being read, or NULL */
	struct reader unread; /* rest of the message */
	uint64_t message_epoch;
	/* The peer leaves its answers unread, so we do not read from it. */
	bool is_full;
	struct buf joining;	  /* pieces of an incomplete frame */
	struct frame_head joined; /* head of the first piece */
	struct idmap asks;	  /* struct ask */
	/* Requests to a lost peer that are being failed. */
	struct idmap lost;
	struct idmap calls; /* struct call */
	size_t held_count;  /* all calls, also those whose caller has gone */
	size_t held_bytes;  /* memory of their requests */
	struct call *spare; /* linked by node.next */
	unsigned spare_count;
	/* Large answers (ipc_large.c): ours, and those of the peer. */
	struct idmap offers;
	size_t offered_bytes;
	TAILQ_HEAD(, pull) pulls;
	size_t pulled_bytes; /* full size of those that have begun to arrive */
	unsigned pulled_parts; /* on their way */
	size_t backlog;	       /* see edge_set_backlog() */
	unsigned hellos_in_vain;
	/* The protocol of a peer that we refuse for it; 0 if there is none. */
	uint32_t other_protocol;
	struct instant other_since, other_logged;
	pid_t other_pid;      /* process of the peer from another build */
	bool is_other_logged; /* the refusal was logged, its end not yet */
	struct violations violations;
	bool is_blocked; /* nanomsg's queue is full; wait for NN_SNDFD */
	ev_io readable;
	ev_io writable;
	ev_timer more; /* read on in the next turn */
	ev_timer hello;
	ev_timer liveness;
	bool is_expecting; /* see edge_expect() */
};

/* ipc.c: the peer has connected; the peer is gone, or is treated so. */
void edge_found(struct edge *, uint64_t epoch);
void edge_lost(struct edge *);
/* Returns false if the HELLO was not sent. */
bool edge_hello(struct edge *, uint8_t flags);
/* Send these frames ahead of the queue; false if nanomsg can't take them. */
bool edge_send(struct edge *, struct slice frames);
void edge_empty(struct edge *); /* drop all frames that wait to be sent */
/* Make room for a frame in a long queue by a fixed step. Doubling would give a
 * full queue twice IPC_QUEUE_BYTES_MAX. */
void edge_make_room(struct edge *, size_t size);

/* ipc_read.c: read messages and frames until there are no more, or until the
 * edge's time in this turn is over. */
void edge_read(struct edge *);
/* May we read more from the peer? Not while too many of our answers wait
 * unread; then is_full is set until enough of them have left. */
bool edge_has_room(struct edge *);
void edge_read_end(struct edge *);

/* ipc_violation.c: count a violation, and log it (many of them only now and
 * then). */
void edge_violation(struct edge *, const char *what);
/* The process at the other end, or 0 if it is not known. Only catalogd, which
 * binds the sockets, can know it. */
pid_t edge_peer_pid(const struct edge *);
/* Count a new epoch of the peer: too many from one process are a violation. */
void edge_epoch_count(struct edge *);
/* ipc_read.c: has a peer from another build been connected for so long that
 * requests should no longer wait for it to be replaced? */
bool edge_is_refused(const struct edge *);
/* If edge_is_refused(), fail the waiting requests with ERR_OTHER_BUILD. */
void edge_refuse_asks(struct edge *);
/* Cut the edge if there were too many violations; returns whether it did. Must
 * not be called from a handler or an answer_fn, because it ends all calls and
 * requests. */
bool edge_judge(struct edge *);
/* Is the edge cut for the process at its other end? */
bool edge_is_cut(const struct edge *);
void violations_init(struct edge *); /* before its socket is bound */
void violations_deinit(struct edge *);

/* ipc.c: start or stop the check of the peer's connection, which runs only
 * while something depends on the peer. */
void edge_liveness(struct edge *);

/* ipc_close.c */
void closing_receive(struct edge *, enum frame_kind);

/* ipc_ask.c */
void asks_receive(struct edge *, const struct frame *answer);
void asks_receive_large(struct edge *, const struct frame *offer_or_part);
/* Fail all requests but those that are kept for a replacement. */
void asks_fail(struct edge *, enum err);
void asks_deinit(struct edge *);

/* ipc_call.c */
void calls_receive(struct edge *, const struct frame *);
void calls_cancel(struct edge *, const struct frame *);
void calls_abandon(struct edge *); /* the callers have gone */
/* Is a call open that may not be repeated, or a large answer under way? */
bool calls_are_due(struct edge *);
void calls_deinit(struct edge *);

/* ipc_large.c: take the bytes of a reply, and hold them for the peer. */
void offers_add(struct edge *, uint64_t id, struct buf *, size_t from);
void offers_send_part(struct edge *, uint64_t id);
void offers_drop(struct edge *, uint64_t id); /* if there is one */
void offers_drop_all(struct edge *);
/* Begin to receive an offered reply. Returns NULL if the offer is malformed. */
struct pull *pull_new(struct edge *, const struct frame *offer);
void pull_free(struct edge *, struct pull *);
/* Add a part. *whole is NULL before the last one, then lent by the pull. */
MUST_CHECK enum err pull_add(struct edge *, struct pull *, struct slice part,
    const struct answer **whole);
/* Ask for the next parts, as far as there is room. */
void pulls_send(struct edge *);

#endif
