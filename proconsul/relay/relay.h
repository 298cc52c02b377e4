/*
 * proconsul-relay: the half of `connect proxy` that reads from peers. Its
 * standard input is the channel to the other half, which proxy/proxy.h
 * describes.
 */
#ifndef PROCONSUL_RELAY_H
#define PROCONSUL_RELAY_H

#include <ev.h>
#include <sys/queue.h>

#include "common/base/idmap.h"
#include "proconsul/proxy/message.h"

struct relay {
	struct ev_loop *loop;
	ev_io readable, writable; /* the channel */
	struct tls *tls;	  /* owned; set before the first port comes */
	struct buf roots, certificate; /* until their key comes */
	struct idmap ports, tunnels;
	uint64_t last_tunnel;
	TAILQ_HEAD(, tunnel) queue; /* tunnels that have yet to ask */
	ev_io reviewer;		    /* the second channel */
	LIST_HEAD(, caller) callers;
	struct idmap callers_by_id;
	uint64_t last_caller;
};

/* An inbound tunnel, as one of those of its caller. */
struct visit {
	LIST_ENTRY(visit) entry;
	struct caller *caller; /* lent; NULL before visit_begin() */
	struct tunnel *tunnel; /* lent */
};

/* tunnel.c */

/* Take an accepted socket. `port` and `service` are the message that brought
 * its listener, and the text of that. */
void tunnel_start(
    struct relay *, const struct message *port, struct slice service, int fd);
/* Close both sockets at once, and free the tunnel. */
void tunnel_close(struct tunnel *);
/* Take a MESSAGE_ANSWER and its socket. */
void tunnel_answer(
    struct relay *, const struct message *, struct slice uri, int fd);
/* Send as many queued asks as the channel takes. */
void tunnels_ask(struct relay *);

/* callers.c */

/* Take the socket of MESSAGE_REVIEWER. */
void callers_start(struct relay *, int channel);
/* From now on, a denial of this client closes the visit's tunnel. */
void visit_begin(
    struct relay *, struct visit *, struct slice service, struct slice uri);
/* Does nothing if the visit has not begun. */
void visit_end(struct relay *, struct visit *);

#endif
