/* The fields in the map of each message: docs/consul/gossip.md 3, 6 and 9. */
#ifndef GOSSIPD_LAYOUTS_H
#define GOSSIPD_LAYOUTS_H

#include "fields.h"
#include "gossipd/core/message.h"

/* The type bytes of memberlist that the codec handles itself. */
enum wire_type {
	WIRE_PING = 0,
	WIRE_ACK = 2,
	WIRE_PUSH_PULL = 6,
	WIRE_COMPOUND = 7,
	WIRE_USER = 8,
	WIRE_COMPRESSED = 9,
	WIRE_ENCRYPTED = 10,
	WIRE_CHECKSUM = 12,
	WIRE_ERROR = 13,
};

#define SERF_PUSH_PULL 2

/* By kind of message. RELAYED has no fields, as its bytes are not parsed. */
extern const struct layout message_layouts[MESSAGE_COUNT];
extern const struct layout push_node_layout;

/* memberlist's type, or 0x800 and Serf's. */
uint16_t message_wire(enum message_kind);
/* Returns MESSAGE_COUNT if the type is not in MESSAGES. */
enum message_kind message_of_wire(uint16_t);

#endif
