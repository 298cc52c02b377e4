/*
 * The port of a pool, UDP and TCP. Received packets and streams are decrypted
 * and decoded; the core's effects are encoded, encrypted and sent.
 *
 * Nothing is decided here: messages are passed to the handlers. Malformed ones
 * are counted, and logged now and then.
 *
 * Bounds  NET_STREAMS_MAX streams each way, and NET_STREAM_BYTES received by
 *         all of them together; streams above that are closed
 * Source  memberlist net.go, net_transport.go; docs/consul/gossip.md 2, 5 and 6
 */
#ifndef GOSSIPD_NET_H
#define GOSSIPD_NET_H

#include <ev.h>

#include "gossipd/core/gossip.h"
#include "gossipd/keys/keyring.h"

#define NET_STREAMS_MAX	 128 /* memberlist's maxPushPullRequests */
#define NET_STREAM_BYTES (64U << 20)

/* Why a stream fails if the two ends have no key in common. */
#define NET_NO_KEY "No installed keys could decrypt the message"

struct net;

struct net_handlers {
	void (*message)(
	    void *arg, const struct endpoint *from, const struct message *);
	/* Answer with net_stream(): a STREAM_REPLY with this number. */
	void (*push_pull)(void *arg, uint64_t stream,
	    const struct endpoint *from, const struct push_pull *);
	/* Every stream that we open ends with one of these: the answer (NULL: a
	 * ping's ack), or Go's error text. They are never called before
	 * net_stream() has returned. */
	void (*answer)(void *arg, uint64_t stream, const struct push_pull *);
	void (*failed)(void *arg, uint64_t stream, struct slice why);
};

struct net_options {
	const char *address; /* lent for net_open() */
	int port;
	const char *what;     /* the port's name in errors: "serf_lan" */
	const char *log_name; /* lent */
	struct slice self;    /* our name; lent */
	const struct endpoint *advertised; /* lent; may be NULL */
	struct keyring *keyring; /* lent; may be empty, and get keys later */
	bool has_clear_in;	 /* accept unencrypted messages, too */
	bool has_clear_out;	 /* send unencrypted messages */
	bool has_small_packets;	 /* compress packets; for the WAN */
	struct duration timeout; /* of an accepted stream */
	const struct net_handlers *handlers; /* lent */
	void *arg;
};

/* Open both ports; fatal() if that fails. */
struct net *net_open(const struct net_options *);
void net_start(struct net *, struct ev_loop *);
/* Begin to accept streams; until then they wait in the backlog. */
void net_accept(struct net *);
/* Close the streams that others open, unanswered; or serve them again. */
void net_refuse(struct net *, bool is_refusing);

/* Handle all packets that wait in the socket. */
void net_read(struct net *);
void net_send(struct net *, const struct gossip_effects *);
void net_stream(struct net *, const struct gossip_stream *);

struct net_counters {
	uint64_t packets_in, packets_out, bytes_in, bytes_out;
	uint64_t refused;   /* not encrypted, or with an unknown key */
	uint64_t malformed; /* packets, parts of packets, streams */
	uint64_t overload;  /* streams above the limits */
};

const struct net_counters *net_counters(const struct net *);

#endif
