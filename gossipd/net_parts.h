/* Declarations that net.c (packets) and net_stream.c (streams) share. */
#ifndef GOSSIPD_NET_PARTS_H
#define GOSSIPD_NET_PARTS_H

#include <sys/queue.h>
#include <sys/socket.h>

#include "common/daemon/acceptor.h"
#include "net.h"

#define NET_BATCH	 8 /* packets per system call */
#define NET_PACKET_BYTES 65536

struct stream;
LIST_HEAD(streams, stream);

/* Limits how often malformed and refused messages are logged. */
struct complaint {
	struct instant last;
	uint64_t silent; /* how many were not logged since */
};

struct net {
	struct net_options options;
	struct net_counters counters;
	struct complaint complaint;
	struct ev_loop *loop; /* lent */
	struct arena arena;   /* for the message being decoded */

	/* Packets. */
	int udp;
	int family;
	ev_io readable;
	uint8_t *packets; /* owned; NET_BATCH of NET_PACKET_BYTES */
	struct buf plain; /* a decrypted packet */
	struct buf out;	  /* the packets of a batch, in a row */

	/* Streams. */
	int tcp;
	struct acceptor acceptor;
	bool is_refusing;
	struct streams theirs, ours;
	size_t their_count, our_count;
	uint64_t last_stream; /* number of the last accepted one */
	size_t stream_bytes;  /* received by all open streams */
};

bool net_is_encrypted(const struct net *);
void net_complain(struct net *, const char *what, const struct endpoint *from);
void net_streams_start(struct net *);

#endif
