/*
 * Structs that gossipd and the other daemons of its agent send to each other:
 * members, user events and keyrings. type.h explains the rows.
 */
#ifndef COMMON_SERF_TYPES_H
#define COMMON_SERF_TYPES_H

#include "edge_types.h"

/* clang-format off */

/* JSON of docs/consul/http.md 7, member. Status: enum member_status. */
#define SERF_MEMBER(F) \
	F(STR, _, name, "Name", 0, 0) \
	F(STR, _, addr, "Addr", 0, 0) \
	F(U64, _, port, "Port", 0, 0) \
	F(MAP_STR, _, tags, "Tags", 0, 0) \
	F(INT, _, status, "Status", 0, 0) \
	F(U64, _, protocol_min, "ProtocolMin", 0, 0) \
	F(U64, _, protocol_max, "ProtocolMax", 0, 0) \
	F(U64, _, protocol_cur, "ProtocolCur", 0, 0) \
	F(U64, _, delegate_min, "DelegateMin", 0, 0) \
	F(U64, _, delegate_max, "DelegateMax", 0, 0) \
	F(U64, _, delegate_cur, "DelegateCur", 0, 0)

#define SERF_MEMBERS(F) \
	F(LIST, serf_member, members, "Members", 0, 0) \
	FILTERED_BY_ACLS(F)

#define SERF_MEMBERS_REQUEST(F) \
	F(BOOL, _, is_wan, "WAN", 0, 0) \
	AGENT_CALLER(F)

/* Addresses to join, as `consul join` takes them. If none works, the request
 * fails with Consul's text. */
#define SERF_JOIN_REQUEST(F) \
	F(STRS, _, addresses, "Addresses", SERF_JOIN_ADDRESSES_MAX, 0) \
	F(BOOL, _, is_wan, "WAN", 0, 0) \
	AGENT_CALLER(F)

#define SERF_JOINED(F) \
	F(U64, _, count, "Count", 0, 0) /* of addresses that worked */

#define SERF_NAMES_MAX 256
#define SERF_NAMES(F) F(STRS, _, names, "Names", SERF_NAMES_MAX, 0)

/* An agent's view of the members that Status.Witness names. */
#define SERF_TESTIMONY(F) \
	F(BOOL, _, is_heard, "Heard", 0, 0) /* its pings are answered */ \
	F(STRS, _, alive, "Alive", SERF_NAMES_MAX, 0) /* and not suspected */

#define SERF_FORCE_LEAVE_REQUEST(F) \
	F(STR, _, node, "Node", NAME_BYTES_MAX, 0) /* "node.dc" in the WAN pool */ \
	F(BOOL, _, is_prune, "Prune", 0, 0) \
	F(BOOL, _, is_wan, "WAN", 0, WIRE_OMITEMPTY) /* there only */ \
	AGENT_CALLER(F)

/* Send an event to the LAN pool. The name is Serf's ("consul:event:deploy",
 * "consul:new-leader"), the payload is encoded (user_event.h). Refused with
 * Serf's texts, such as "user event exceeds configured limit of 512 bytes
 * before encoding". */
#define SERF_FIRE_REQUEST(F) \
	F(STR, _, name, "Name", NAME_BYTES_MAX, 0) \
	F(BYTES, _, payload, "Payload", 0, 0)

/* A user event, as /v1/event/list shows it (docs/consul/http.md 8). */
#define USER_EVENT_ENTRY(F) \
	F(STR, _, id, "ID", 0, 0) \
	F(STR, _, name, "Name", 0, 0) /* without "consul:event:" */ \
	F(BYTES, _, payload, "Payload", 0, 0) \
	F(STR, _, node_filter, "NodeFilter", 0, 0) \
	F(STR, _, service_filter, "ServiceFilter", 0, 0) \
	F(STR, _, tag_filter, "TagFilter", 0, 0) \
	F(INT, _, version, "Version", 0, 0) \
	F(U64, _, ltime, "LTime", 0, 0) \
	/* When healthd confirmed the news of it, by the monotonic clock; see \
	 * gossipd/events.h. */ \
	F(INT, _, announced, "Announced", 0, JSON_SKIP | WIRE_OMITEMPTY)

#define USER_EVENTS(F) \
	F(LIST, user_event_entry, events, "Events", 0, 0) /* oldest first */ \
	F(U64, _, generation, "Generation", 0, 0) /* as in AGENT_SERVICES */ \
	FILTERED_BY_ACLS(F)

#define SERF_EVENTS_REQUEST(F) \
	F(STR, _, name, "Name", NAME_BYTES_MAX, 0) /* empty: all */ \
	F(INC, agent_after, after, "", 0, 0)

/* An operation on the keyrings of all members of one pool. If it is Direct, it
 * goes straight to each member but the Excluded ones, and none passes it on. */
#define SERF_KEYRING_REQUEST(F) \
	F(STR, _, operation, "Operation", 16, 0) /* list install use remove */ \
	F(STR, _, key, "Key", 64, 0) /* base64; not for list */ \
	F(U64, _, relay_factor, "RelayFactor", 0, 0) \
	F(BOOL, _, is_wan, "WAN", 0, 0) \
	F(BOOL, _, is_direct, "Direct", 0, WIRE_OMITEMPTY) \
	F(STRS, _, excluded, "Excluded", 0, WIRE_OMITEMPTY)

/* The members' answers to a keyring operation, with the fields of Consul's
 * KeyringResponse. */
#define SERF_KEYRING_REPLY(F) \
	F(MAP_STR, _, messages, "Messages", 0, 0) /* by node: its error */ \
	F(MAP_INT, _, keys, "Keys", 0, 0) /* base64: how many nodes have it */ \
	F(MAP_INT, _, primary_keys, "PrimaryKeys", 0, 0) \
	F(INT, _, node_count, "NumNodes", 0, 0) \
	F(STR, _, error, "Error", 0, 0) /* "1/2 nodes reported failure", or "" */

#define SERF_TYPES(X) \
	X(serf_member, SERF_MEMBER, "Member") \
	X(serf_members, SERF_MEMBERS, "Members") \
	X(serf_members_request, SERF_MEMBERS_REQUEST, "MembersRequest") \
	X(serf_join_request, SERF_JOIN_REQUEST, "JoinRequest") \
	X(serf_joined, SERF_JOINED, "Joined") \
	X(serf_testimony, SERF_TESTIMONY, "Testimony") \
	X(serf_names, SERF_NAMES, "MemberNames") \
	X(serf_force_leave_request, SERF_FORCE_LEAVE_REQUEST, "ForceLeaveRequest") \
	X(serf_fire_request, SERF_FIRE_REQUEST, "FireRequest") \
	X(user_event_entry, USER_EVENT_ENTRY, "UserEvent") \
	X(user_events, USER_EVENTS, "UserEvents") \
	X(serf_events_request, SERF_EVENTS_REQUEST, "SerfEventsRequest") \
	X(serf_keyring_request, SERF_KEYRING_REQUEST, "SerfKeyringRequest") \
	X(serf_keyring_reply, SERF_KEYRING_REPLY, "SerfKeyringReply")
/* clang-format on */

SERF_TYPES(TYPE_DECLARE)

#endif
