/*
 * The messages between members of a pool, as structs: memberlist's messages and
 * Serf's, which memberlist carries as user messages.
 *
 * The core makes and reads these structs. codec.c alone converts them to and
 * from bytes (docs/consul/gossip.md 3, 6 and 9). The core packs messages into
 * packets, so message_size() tells it how many bytes the codec will write.
 *
 * Ownership  all slices and arrays are lent: those of received messages by the
 *            packet or its arena, those of messages to send by struct
 *            gossip_effects
 */
#ifndef GOSSIPD_MESSAGE_H
#define GOSSIPD_MESSAGE_H

#include "common/base/bytes.h"
#include "common/base/clock.h"

/* --- Limits on received messages; the codec refuses what exceeds them. --- */

#define GOSSIP_NAME_BYTES_MAX	  512	/* a node's name */
#define GOSSIP_META_BYTES_MAX	  512	/* docs/consul/gossip.md 3 */
#define GOSSIP_TEXT_BYTES_MAX	  9216	/* name or payload of event and query */
#define GOSSIP_FILTERS_MAX	  64	/* filters in one query */
#define GOSSIP_NODES_MAX	  65536 /* nodes in a push/pull or a pool */
#define GOSSIP_EVENTS_PER_TICK	  64	/* user events of one Lamport time */
#define GOSSIP_EVENT_TICKS	  512	/* Lamport times remembered */
#define GOSSIP_VERSION_BYTES	  6
#define GOSSIP_COMPOUND_PARTS_MAX 255

/* Sizes of packets and of what surrounds the messages in them
 * (docs/consul/gossip.md 2). */
#define GOSSIP_PACKET_BYTES   1400
#define GOSSIP_COMPOUND_BYTES 2	 /* type and number of parts */
#define GOSSIP_PART_BYTES     2	 /* length of each part */
#define GOSSIP_ENCRYPT_BYTES  29 /* version 1 */

/* --- Parts of messages. --- */

/* An IP address and a port. */
struct endpoint {
	uint8_t ip[16];	 /* network order; unused bytes are zero */
	uint8_t ip_size; /* 4, 16, or 0: none given */
	uint16_t port;
};

#define COORD_DIMENSIONS 8

/* A Vivaldi coordinate; seconds (docs/consul/gossip.md 11). */
struct coord {
	double vec[COORD_DIMENSIONS];
	double error;
	double adjustment;
	double height;
};

/* Protocol versions: memberlist's min, max and current, then Serf's. */
struct versions {
	uint8_t of[GOSSIP_VERSION_BYTES];
	uint8_t count; /* number sent: 0 or 6, or 3 by old nodes */
};

/* memberlist's states, with the wire's numbers. */
enum swim_state {
	SWIM_ALIVE = 0,
	SWIM_SUSPECT = 1,
	SWIM_DEAD = 2,
	SWIM_LEFT = 3,
};

/* Flags of a query and of a response. */
#define QUERY_WANTS_ACK	     1
#define QUERY_NO_REBROADCAST 2
#define RESPONSE_IS_ACK	     1

/* --- The messages. --- */

/*	 name               type on the wire: memberlist's, or 0x800 + Serf's */
/* clang-format off */
#define MESSAGES(X)                      \
	X(PING,              0)          \
	X(INDIRECT_PING,     1)          \
	X(ACK,               2)          \
	X(SUSPECT,           3)          \
	X(ALIVE,             4)          \
	X(DEAD,              5)          \
	X(NACK,              11)         \
	X(LEAVE_INTENT,      0x800)      \
	X(JOIN_INTENT,       0x801)      \
	X(USER_EVENT,        0x803)      \
	X(QUERY,             0x804)      \
	X(QUERY_RESPONSE,    0x805)      \
	X(RELAY,             0x809)      \
	X(RELAYED,           0x8ff) /* a Serf message as raw bytes */
/* clang-format on */

enum message_kind {
#define X(name, wire) MESSAGE_##name,
	MESSAGES(X)
#undef X
	    MESSAGE_COUNT
};

struct ping {
	uint32_t sequence;
	struct slice node;	/* the target's name; empty: any */
	struct endpoint source; /* wants the ack; ip_size 0: not given */
	struct slice source_node;
};

struct indirect_ping {
	uint32_t sequence;
	struct slice node;
	struct endpoint target;
	bool wants_nack;
	struct endpoint source;
	struct slice source_node;
};

struct ack {
	uint32_t sequence;
	bool has_coord; /* also false if the payload is no coordinate */
	struct coord coord;
};

struct nack {
	uint32_t sequence;
};

/* SUSPECT and DEAD. A DEAD from the node itself means that it has left. */
struct accusation {
	uint32_t incarnation;
	struct slice node;
	struct slice from;
};

struct alive {
	uint32_t incarnation;
	struct slice node;
	struct endpoint address;
	struct slice meta; /* encoded tags (docs/consul/gossip.md 9.5) */
	struct versions versions;
};

/* LEAVE_INTENT and JOIN_INTENT. */
struct intent {
	uint64_t ltime;
	struct slice node;
	bool is_prune; /* only in LEAVE_INTENT */
};

struct user_event {
	uint64_t ltime;
	struct slice name;
	struct slice payload;
	bool is_coalescing;
};

struct query {
	uint64_t ltime;
	uint32_t id;
	struct endpoint source;
	struct slice source_node;
	const struct slice *filters; /* encoded (docs/consul/gossip.md 9.3) */
	size_t filter_count;
	uint32_t flags;
	uint8_t relay_factor;
	struct duration timeout;
	struct slice name;
	struct slice payload;
};

struct query_response {
	uint64_t ltime;
	uint32_t id;
	struct slice from;
	uint32_t flags;
	struct slice payload;
};

/*
 * Asks the receiver to forward a message to `to`. A relay that we received
 * holds that message as `bytes`, one that we send as a `response`.
 */
struct relay {
	struct endpoint to;
	struct slice to_node;
	struct slice bytes; /* Serf's type byte and the map */
	const struct query_response *response; /* NULL: see `bytes` */
};

struct message {
	enum message_kind kind;
	union {
		struct ping ping;
		struct indirect_ping indirect_ping;
		struct ack ack;
		struct nack nack;
		struct accusation accusation; /* SUSPECT, DEAD */
		struct alive alive;
		struct intent intent; /* LEAVE_INTENT, JOIN_INTENT */
		struct user_event user_event;
		struct query query;
		struct query_response query_response;
		struct relay relay;
		struct slice relayed; /* RELAYED */
	} as;
};

/* --- The state that two members exchange over a stream (push/pull). --- */

struct push_node {
	struct slice name;
	struct endpoint address;
	struct slice meta;
	struct versions versions;
	uint32_t incarnation;
	enum swim_state state;
};

struct status_time {
	struct slice name;
	uint64_t ltime;
};

struct event_body {
	struct slice name;
	struct slice payload;
};

/* User events of one Lamport time. */
struct event_tick {
	uint64_t ltime;
	const struct event_body *events;
	size_t count;
};

struct push_pull {
	bool is_join;
	struct push_node *nodes;
	size_t node_count;
	/* Serf's part: zero clocks and empty lists if none was sent. */
	bool has_serf;
	uint64_t ltime;
	uint64_t event_ltime;
	uint64_t query_ltime;
	struct status_time *status_times;
	size_t status_count;
	struct slice *left_members;
	size_t left_count;
	/* Non-empty slots only; on the wire the empty ones are nil or
	 * missing. */
	struct event_tick *events;
	size_t event_count;
};

/* --- message.c --- */

/* Returns the exact number of bytes that the codec writes for a message, with
 * its type bytes but without what surrounds it in a packet. */
size_t message_size(const struct message *);
/* message_copy() copies a message, and puts its texts into `memory`, which must
 * be aligned and have message_text_bytes() bytes. The `response` of a relay is
 * not copied; the copy points to the same one. */
size_t message_text_bytes(const struct message *);
void message_copy(struct message *to, const struct message *from, void *memory);
bool endpoint_equal(const struct endpoint *, const struct endpoint *);
bool versions_equal(const struct versions *, const struct versions *);

#endif
