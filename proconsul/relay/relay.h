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
};

/* Take an accepted socket. `port` is the message that brought its listener. */
void tunnel_start(struct relay *, const struct message *port, int fd);
/* Take a MESSAGE_ANSWER and its socket. */
void tunnel_answer(
    struct relay *, const struct message *, struct slice uri, int fd);
/* Send as many queued asks as the channel takes. */
void tunnels_ask(struct relay *);

#endif
