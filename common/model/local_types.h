/*
 * Structs that only the daemons of one agent send to each other: the agent's
 * own services and checks, membership, and the log between catalogd and raftd.
 * type.h explains the rows.
 */
#ifndef COMMON_LOCAL_TYPES_H
#define COMMON_LOCAL_TYPES_H

#include "rpc_types.h"

/* The parameter ?shared of a registration. */
enum share_choice {
	SHARE_BY_CALLER, /* it is not given */
	SHARE_ALWAYS,
	SHARE_NEVER,
};

/* clang-format off */

#define GATEWAY_SUMMARY(F) \
	F(STRS, _, addresses, "Addresses", 0, JSON_OMITEMPTY)

/* An element of the answer to /v1/internal/ui/services. */
#define SERVICE_SUMMARY(F) \
	F(STR, _, kind, "Kind", 0, JSON_OMITEMPTY) \
	F(STR, _, name, "Name", 0, 0) \
	F(STRS, _, tags, "Tags", 0, 0) \
	F(STRS, _, nodes, "Nodes", 0, 0) \
	F(INT, _, instance_count, "InstanceCount", 0, 0) \
	F(STRS, _, proxy_for, "ProxyFor", 0, JSON_OMITEMPTY) \
	F(INT, _, passing, "ChecksPassing", 0, 0) \
	F(INT, _, warning, "ChecksWarning", 0, 0) \
	F(INT, _, critical, "ChecksCritical", 0, 0) \
	F(STRS, _, external_sources, "ExternalSources", 0, 0) \
	F(STRUCT, gateway_summary, gateway, "GatewayConfig", 0, 0)

/* Internal.ServiceDump, with a field of ours in each direction. These two also
 * travel between agents: Consul skips fields that it does not know. With
 * Summarize, our servers reply with Summaries in place of Nodes. */
#define SERVICE_SUMMARY_REQUEST(F) \
	SERVICE_DUMP_REQUEST(F) \
	F(BOOL, _, summarize, "Summarize", 0, 0)

#define SERVICE_SUMMARIES(F) \
	INDEXED_CHECK_SERVICE_NODES(F) \
	F(LIST, service_summary, summaries, "Summaries", 0, 0)

/* Part or all of a request about this agent. catalogd judges the token, and
 * removes it (catalogd/acl/routed.h). */
#define AGENT_CALLER(F) \
	F(STR, _, token, "Token", TOKEN_BYTES_MAX, 0)

/* Who sends a request about services and checks to a server, in the terms of
 * docs/shared-services.md. The caller is unknown if it is neither local nor
 * remote, as with the httpd of 19.1.0. Caller is the IP address of a remote
 * caller, if it has one. Forwarded says that the request has X-Forwarded-For.
 * IfNode is the parameter ?if-node. */
#define AGENT_SENDER(F) \
	F(BOOL, _, is_local, "LocalCaller", 0, WIRE_OMITEMPTY) \
	F(BOOL, _, is_remote, "RemoteCaller", 0, WIRE_OMITEMPTY) \
	F(STR, _, address, "Caller", NAME_BYTES_MAX, WIRE_OMITEMPTY) \
	F(BOOL, _, is_forwarded, "Forwarded", 0, WIRE_OMITEMPTY) \
	F(STR, _, node, "IfNode", 0, WIRE_OMITEMPTY)

/* Part of a change to services and checks. If IsJudged, healthd may change only
 * what belongs to the services named in Granted, where "" is the node. IsRefused
 * is the answer no to a reply with IsQuestion. */
#define AGENT_GRANT(F) \
	AGENT_CALLER(F) \
	F(INC, agent_sender, sender, "", 0, 0) \
	F(BOOL, _, is_judged, "IsJudged", 0, 0) \
	F(BOOL, _, is_refused, "IsRefused", 0, WIRE_OMITEMPTY) \
	F(STRS, _, granted, "Granted", 0, 0)

/* The reply to such a change. If it has names, nothing was done: these are all
 * that Granted must have. With IsQuestion, healthd wants the request again even
 * if the token lacks one of them, since it may then mean a shared instance. */
#define AGENT_NEEDS(F) \
	F(STRS, _, names, "Names", 0, 0) \
	F(BOOL, _, is_question, "IsQuestion", 0, WIRE_OMITEMPTY)

/* Set one of the agent's tokens, by its name in `acl.tokens`. */
#define AGENT_SET_TOKEN(F) \
	F(STR, _, name, "Name", NAME_BYTES_MAX, 0) \
	F(STR, _, secret, "Secret", TOKEN_BYTES_MAX, 0) \
	AGENT_CALLER(F)

#define KEPT_TOKENS_REQUEST(F) \
	F(BOOL, _, is_reload, "IsReload", 0, 0) /* forget those that are not saved */

#define KEPT_TOKENS(F) \
	F(MAP_STR, _, secrets, "Secrets", 0, 0) /* by name */

/* An element of the answer to /v1/agent/services; JSON order of
 * docs/consul/http.md 7. */
#define AGENT_SERVICE(F) \
	F(STR, _, kind, "Kind", 0, JSON_OMITEMPTY) \
	F(STR, _, id, "ID", 0, 0) \
	F(STR, _, service, "Service", 0, 0) \
	F(STRS, _, tags, "Tags", 0, JSON_EMPTY_LIST) \
	F(MAP_STR, _, meta, "Meta", 0, JSON_EMPTY_LIST) \
	F(INT, _, port, "Port", 0, 0) \
	F(INC, service_newer, newer, "", 0, 0) \
	F(STR, _, address, "Address", 0, 0) \
	F(MAP, service_address, tagged_addresses, "TaggedAddresses", 0, JSON_OMITEMPTY) \
	F(STRUCT, weights, weights, "Weights", 0, 0) \
	F(BOOL, _, enable_tag_override, "EnableTagOverride", 0, 0) \
	F(U64, _, create_index, "CreateIndex", 0, JSON_OMITEMPTY) \
	F(U64, _, modify_index, "ModifyIndex", 0, JSON_OMITEMPTY) \
	F(STR, _, content_hash, "ContentHash", 0, JSON_OMITEMPTY) \
	F(PTR, connect_proxy_config, proxy, "Proxy", 0, JSON_OMITEMPTY) \
	F(PTR, service_connect, connect, "Connect", 0, JSON_OMITEMPTY) \
	F(STR, _, datacenter, "Datacenter", 0, JSON_OMITEMPTY | WIRE_OMITEMPTY)

/* Generation: a number that changes whenever the services do; never 0. The last
 * SharedCount services belong to the cluster, so the node's checks do not count
 * for them. catalogd adds ProxyRights (proxy_types.h) if ForProxy was set. */
#define AGENT_SERVICES(F) \
	F(LIST, agent_service, services, "Services", 0, 0) \
	F(U64, _, shared_count, "SharedCount", 0, WIRE_OMITEMPTY) \
	F(LIST, health_check, checks, "Checks", 0, 0) \
	F(U64, _, generation, "Generation", 0, 0) \
	F(U64,  _, proxy_rights, "ProxyRights", 0, JSON_SKIP | WIRE_OMITEMPTY) \
	FILTERED_BY_ACLS(F)

/* Wait until the generation differs from this one; 0: answer at once. */
#define AGENT_AFTER(F) \
	F(U64, _, generation, "Generation", 0, 0) \
	AGENT_CALLER(F)

/* Ask for the services with this ID or name, or for all. WithChecks adds their
 * checks and those of the node. ForProxy needs a token that may act as the
 * proxy, and adds the exposed checks to its paths. Agent.Checks reads only the
 * token and the sender. */
#define AGENT_SERVICES_REQUEST(F) \
	F(STR, _, id, "ID", 0, 0) \
	F(STR, _, name, "Name", 0, 0) \
	F(BOOL, _, has_checks, "WithChecks", 0, 0) \
	F(BOOL, _, is_for_proxy, "ForProxy", 0, 0) \
	F(INC, agent_sender, sender, "", 0, 0) \
	AGENT_AFTER(F)

#define AGENT_CHECKS(F) \
	F(LIST, health_check, checks, "Checks", 0, 0) \
	FILTERED_BY_ACLS(F)

/* Body of /v1/agent/check/register (docs/consul/http.md 7.2). */
#define CHECK_DEFINITION(F) \
	F(STR, _, id, "ID", 0, 0) \
	F(STR, _, service_id, "ServiceID", 0, 0) \
	F(STR, _, token, "Token", TOKEN_BYTES_MAX, 0) \
	CHECK_FIELDS(CHECK_BODY_ROW, F, )

#define AGENT_REGISTER_SERVICE(F) \
	F(STRUCT, service_definition, service, "Service", 0, 0) \
	F(BOOL, _, replace_existing_checks, "ReplaceExistingChecks", 0, 0) \
	F(U64, _, choice, "Shared", 0, WIRE_OMITEMPTY) /* enum share_choice */ \
	AGENT_GRANT(F)

#define AGENT_REGISTER_CHECK(F) \
	F(STRUCT, check_definition, check, "Check", 0, 0) \
	AGENT_GRANT(F)

#define AGENT_ID(F) \
	F(STR, _, id, "ID", 0, 0) \
	AGENT_GRANT(F)

#define AGENT_MAINTENANCE(F) \
	F(STR, _, service_id, "ServiceID", 0, 0) /* empty: the node */ \
	F(BOOL, _, is_enabled, "Enable", 0, 0) \
	F(STR, _, reason, "Reason", 0, 0) \
	AGENT_GRANT(F)

/* The requests pass, warn, fail and update for a TTL check. */
#define AGENT_CHECK_UPDATE(F) \
	F(STR, _, check_id, "CheckID", 0, 0) \
	F(STR, _, status, "Status", 0, 0) \
	F(STR, _, output, "Output", 0, 0) \
	AGENT_GRANT(F)

/* One section of `consul info`; STATS has several. */
#define STATS_SECTION(F) \
	F(STR, _, name, "Name", 0, 0) \
	F(MAP_STR, _, values, "Values", 0, 0)

#define STATS(F) \
	F(LIST, stats_section, sections, "Sections", 0, 0)

/* The health of the servers. Consul neither sends nor reads `leads_for`. */
#define LEADER_REPORT(F) \
	F(INC, operator_health_reply, health, "", 0, 0) \
	F(DURATION, _, leads_for, "LeadsFor", 0, 0)

/* --- Membership. --- */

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
	F(U64, _, ltime, "LTime", 0, 0)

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

/* --- The log, between catalogd and raftd. --- */

/* From catalogd: send me all entries after this index (0: from the beginning,
 * with a snapshot if needed), and each new one. */
#define RAFT_FOLLOW(F) \
	F(U64, _, index, "Index", 0, 0) \
	F(U64, _, term, "Term", 0, 0) /* of that entry; 0 from earlier releases */

/* From catalogd: append this entry. Committed or Refused returns the same
 * id. */
#define RAFT_SUBMIT(F) \
	F(U64, _, id, "ID", 0, 0) \
	F(BYTES, _, data, "Data", RAFT_ENTRY_BYTES_MAX, 0) \
	F(BYTES, _, extensions, "Extensions", 0, 0) /* of a chunk */

#define RAFT_REFUSED(F) \
	F(U64, _, id, "ID", 0, 0) \
	F(STR, _, why, "Why", 0, 0) /* Consul's text, e.g. "No cluster leader" */

/* From raftd: entry `index` is committed. Sent for every entry, strictly in
 * order. Only commands (type 0) carry data; the others just advance the applied
 * index. */
#define RAFT_COMMITTED(F) \
	F(U64, _, index, "Index", 0, 0) \
	F(U64, _, term, "Term", 0, 0) \
	F(U64, _, type, "Type", 0, 0) /* docs/consul/raft.md 4 */ \
	F(BYTES, _, data, "Data", RAFT_ENTRY_BYTES_MAX, 0) \
	F(BYTES, _, extensions, "Extensions", 0, 0) /* of a chunk */ \
	F(U64, _, id, "ID", 0, 0) /* of our Submit; 0: not submitted here */

/* From raftd: the state of this server; sent at each change and after
 * Follow. */
#define RAFT_STATE(F) \
	F(STR, _, role, "Role", 0, 0) /* "Leader", "Follower", "Candidate" */ \
	F(U64, _, term, "Term", 0, 0) \
	F(STR, _, leader_address, "LeaderAddress", 0, 0) \
	F(BOOL, _, is_leader, "IsLeader", 0, 0) /* true once its no-op is committed */ \
	F(BOOL, _, is_sole_voter, "IsSoleVoter", 0, 0) /* then its lease never ends */ \
	F(U64, _, commit_index, "CommitIndex", 0, 0) \
	F(STR, _, log_id, "LogID", 16, 0) /* hexadecimal; "": none yet */ \
	F(STRS, _, peers, "Peers", 0, 0) /* addresses of the voters */

/* A piece of state.bin (docs/consul/raft.md 7), in order. catalogd sends them
 * after SnapshotWanted; raftd sends them after Follow, as the state to start
 * from. */
#define SNAPSHOT_PIECE(F) \
	F(U64, _, index, "Index", 0, 0) /* last entry in the snapshot */ \
	F(U64, _, term, "Term", 0, 0) \
	F(U64, _, offset, "Offset", 0, 0) \
	F(BYTES, _, data, "Data", 0, 0) \
	F(BOOL, _, is_last, "IsLast", 0, 0) \
	/* No data follows: it is the snapshot of the last Raft.TrySnapshot. */ \
	F(BOOL, _, was_tried, "WasTried", 0, 0) \
	/* In Raft.TrySnapshot: it was converted from a newer Consul's. */ \
	F(BOOL, _, is_converted, "IsConverted", 0, WIRE_OMITEMPTY) \
	/* In Raft.TrySnapshot: Raft.AmendSnapshot will follow. */ \
	F(BOOL, _, is_amended, "IsAmended", 0, WIRE_OMITEMPTY)

/* The reply to Raft.TrySnapshot. After the last piece, AmendsWhole asks raftd to
 * store only what Raft.AmendSnapshot returns. That of 19.1.0 ignores it. */
#define TRIED_PIECE(F) \
	F(BOOL, _, amends_whole, "AmendsWhole", 0, WIRE_OMITEMPTY)

/* raftd asks for the records that a restore stores in place of those that it
 * has set aside (common/archive/amended.h), or with IsWhole in place of the
 * whole file. First is 0 in the first request, and Accessor is that of
 * Raft.OpenSnapshot. */
#define AMENDMENT_REQUEST(F) \
	F(U64, _, first, "First", 0, 0) \
	F(STR, _, accessor, "Accessor", NAME_BYTES_MAX, 0) \
	F(BOOL, _, is_whole, "IsWhole", 0, WIRE_OMITEMPTY)

/* Next is the First of the next request, or 0 after the last records. The first
 * reply has Lines for the user. */
#define AMENDMENT(F) \
	F(BYTES, _, data, "Data", 0, 0) \
	F(U64, _, next, "Next", 0, 0) \
	F(BYTES, _, lines, "Lines", 0, 0)

/* From raftd: times of CLOCK_MONOTONIC in ns. LastContact: the entries before
 * this notice are all that the leader had committed then. Heard, on a follower:
 * when the leader's last message came. LeaseUntil, on a leader that is ready:
 * until when no other server can have become leader. Sent when one of them
 * moves by a fifth of the lease or by 200 ms, and at once when the lease is
 * gained or lost; never sent by the only voter (is_sole_voter). */
#define RAFT_CONTACT(F) \
	F(BOOL, _, has_contact, "HasContact", 0, 0) \
	F(INT, _, last_contact, "LastContact", 0, 0) \
	F(INT, _, lease_until, "LeaseUntil", 0, 0) /* 0: none */ \
	F(INT, _, heard, "Heard", 0, 0) /* 0: never */

/* A row of raft/peers.json. */
#define RAFT_PEER(F) \
	F(STR, _, id, "id", RAFT_NAME_BYTES_MAX, 0) \
	F(STR, _, address, "address", RAFT_NAME_BYTES_MAX, 0) /* "ip:port" */ \
	F(BOOL, _, non_voter, "non_voter", 0, 0)

/* From catalogd: gossip has found the servers that bootstrap_expect waits for.
 * Ignored if the log is not empty (docs/consul/raft.md 5). */
#define RAFT_BOOTSTRAP(F) \
	F(LIST, raft_server_entry, servers, "Servers", RAFT_SERVERS_MAX, 0)

/* From catalogd, on the leader: add or remove a server. Answered when the
 * change is committed; a refusal says why. */
#define RAFT_CHANGE_REQUEST(F) \
	F(STR, _, id, "ID", RAFT_NAME_BYTES_MAX, 0) \
	F(STR, _, address, "Address", RAFT_NAME_BYTES_MAX, 0) /* "ip:port"; not to remove */

/* From gossipd, on a server that leaves: sent once before it leaves the gossip
 * pool and once after. Answered when Raft has removed the server, or has
 * refused to (docs/consul/raft.md 5, leave). */
#define RAFT_LEAVE(F) \
	F(BOOL, _, has_left_pool, "HasLeftPool", 0, 0)

/* From catalogd: the address that gossip has for this server now. It takes
 * precedence over the address in the log, which the leader then corrects with
 * AddVoter or AddNonvoter. */
#define RAFT_ADDRESS(F) \
	F(STR, _, id, "ID", RAFT_NAME_BYTES_MAX, 0) \
	F(STR, _, address, "Address", RAFT_NAME_BYTES_MAX, 0) /* "" when it has left */ \
	F(BOOL, _, is_newer, "Later", 0, WIRE_OMITEMPTY) /* it runs Consul 1.9 or later */ \
	F(BOOL, _, is_clone, "Clone", 0, WIRE_OMITEMPTY) /* the ID is ours, and another live server has it */

/* --- Calls to other agents' port 8300. --- */

/* From catalogd: send this call to another agent. The reply is that agent's,
 * still encoded, whatever the method. A refusal has Consul's text with its
 * prefix: "rpc error making call: TEXT" if the other end answered with TEXT or
 * the stream broke ("... EOF"), "rpc error getting client: failed to get conn:
 * dial tcp ..." if there was no connection. Cancelling the call closes its
 * stream. */
#define PEER_FORWARD(F) \
	F(STR, _, address, "Address", RAFT_NAME_BYTES_MAX, 0) /* "ip:port" */ \
	F(STR, _, method, "Method", PEER_METHOD_BYTES_MAX, 0) /* "KVS.Get" */ \
	F(BYTES, _, body, "Body", PEER_BODY_BYTES_MAX, 0) /* encoded request */ \
	F(STR, _, datacenter, "Datacenter", DATACENTER_BYTES_MAX, 0) /* of that server; "": ours */

/* Edge.Issued: what auto_encrypt adds to the agent's files of TLS, in PEM. A
 * server has only the roots. Enrollment adds the CAs in Trusted to the files,
 * and takes those in Retired out. */
#define EDGE_ISSUED(F) \
	F(STR, _, certificate, "Certificate", 0, 0) \
	F(STR, _, key, "Key", 0, 0) \
	F(STR, _, authorities, "Authorities", 0, 0) /* the servers' ca_file */ \
	F(STR, _, connect_roots, "ConnectRoots", 0, 0) \
	F(STR, _, trusted, "Trusted", 0, 0) \
	F(STR, _, retired, "Retired", 0, 0) \
	F(BOOL, _, verify_server_hostname, "VerifyServerHostname", 0, 0)

/* Peer.Exchange: send a request to the identity provider of an auth method.
 * The reply is all that arrives until the provider closes the connection. */
#define PEER_EXCHANGE(F) \
	F(STR, _, address, "Address", RAFT_NAME_BYTES_MAX, 0) /* "ip:port" */ \
	F(STR, _, server_name, "ServerName", LOGIN_HOST_BYTES_MAX, 0) /* "": no TLS */ \
	F(STR, _, authorities, "Authorities", 0, 0) /* PEM; "": the system's */ \
	F(STR, _, request, "Request", 0, 0)

/* Stands for the reply of any method; never decoded here. */
#define PEER_REPLY(F) \
	F(ANY, _, body, "Body", 0, 0)

/* --- Snapshot archives, as users save and restore them. --- */

/* meta.json of an archive (docs/consul/raft.md 7). */
#define ARCHIVE_META(F) \
	F(INT, _, version, "Version", 0, 0) \
	F(STR, _, id, "ID", NAME_BYTES_MAX, 0) /* TERM-INDEX-MS */ \
	F(U64, _, index, "Index", 0, 0) \
	F(U64, _, term, "Term", 0, 0) \
	F(BYTES, _, peers, "Peers", 0, 0) /* msgpack: addresses of the voters */ \
	F(STRUCT, raft_configuration, configuration, "Configuration", 0, 0) \
	F(U64, _, configuration_index, "ConfigurationIndex", 0, 0) \
	F(INT, _, size, "Size", 0, 0) /* of state.bin */

/* meta.json in Consul's data directory (docs/consul/raft.md 8). */
#define STORED_META(F) \
	F(INC, archive_meta, meta, "", 0, 0) \
	F(BYTES, _, crc, "CRC", 0, 0)

#define SNAPSHOT_SAVE	 0
#define SNAPSHOT_RESTORE 1

/* From catalogd, after it has checked the request: open an archive. */
#define RAFT_SNAPSHOT_OPEN(F) \
	F(U64, _, op, "Op", 0, 0) /* SNAPSHOT_SAVE, SNAPSHOT_RESTORE */ \
	F(STR, _, address, "Address", RAFT_NAME_BYTES_MAX, 0) /* of the server to use; "": this one */ \
	F(BYTES, _, request, "Request", 0, 0) /* for that server: an encoded snapshot_request */ \
	F(STR, _, datacenter, "Datacenter", DATACENTER_BYTES_MAX, 0) /* of that server; "": ours */ \
	F(BOOL, _, keeps_transparency, "KeepsTransparency", 0, WIRE_OMITEMPTY) /* all servers have LEVEL_TRANSPARENT */ \
	F(BOOL, _, is_amended, "IsAmended", 0, WIRE_OMITEMPTY) /* Raft.AmendSnapshot must precede the restore */ \
	F(STR, _, accessor, "Accessor", NAME_BYTES_MAX, WIRE_OMITEMPTY) /* of the caller of such a restore */

/* The handle of an open archive. It expires after a minute without a read or
 * write. */
#define SNAPSHOT_OPENED(F) \
	F(U64, _, handle, "Handle", 0, 0) \
	F(INC, query_meta, meta, "", 0, 0)

#define SNAPSHOT_HANDLE(F) \
	F(U64, _, handle, "Handle", 0, 0)

/* The archive's next bytes; at least one unless is_last. */
#define SNAPSHOT_BYTES(F) \
	F(BYTES, _, data, "Data", 0, 0) \
	F(BOOL, _, is_last, "IsLast", 0, 0)

/* The next bytes of an archive to restore. Wait for the answer before sending
 * more; the last bytes are answered when the state is restored, with the lines
 * that say what was left out. */
#define SNAPSHOT_WRITE(F) \
	F(U64, _, handle, "Handle", 0, 0) \
	F(BYTES, _, data, "Data", 0, 0) \
	F(BOOL, _, is_last, "IsLast", 0, 0)

/* A configuration key that has changed at a reload; see config_changes.h. The
 * numbers count services, checks and watches. */
#define RELOAD_CHANGE(F) \
	F(STR, _, key, "Key", 0, 0) \
	F(STR, _, status, "Status", 0, 0) \
	F(STRS, _, daemons, "Daemons", 0, JSON_OMITEMPTY) \
	F(U64, _, added, "Added", 0, JSON_OMITEMPTY) \
	F(U64, _, removed, "Removed", 0, JSON_OMITEMPTY) \
	F(U64, _, changed, "Changed", 0, JSON_OMITEMPTY)

#define RELOAD_REPORT(F) \
	F(LIST, reload_change, changes, "Changes", 0, 0)

/* --- On every edge. --- */

#define EDGE_MONITOR(F) \
	F(U64, _, level, "Level", 0, 0) /* enum log_level; NONE: stop */

#define EDGE_LOG_LINE(F) \
	F(U64, _, level, "Level", 0, 0) \
	F(STR, _, line, "Line", 0, 0) /* as text */ \
	F(STR, _, json, "JSON", 0, 0) /* the same as JSON */

/* Body of /v1/agent/connect/authorize. */
#define CONNECT_AUTHORIZE(F) \
	F(STR, _, target, "Target", 0, 0) \
	F(STR, _, client_cert_uri, "ClientCertURI", 0, 0) \
	F(STR, _, client_cert_serial, "ClientCertSerial", 0, 0)

#define LOCAL_TYPES(X) \
	X(connect_authorize, CONNECT_AUTHORIZE, "ConnectAuthorizeRequest") \
	X(agent_service, AGENT_SERVICE, "AgentService") \
	X(agent_services, AGENT_SERVICES, "AgentServices") \
	X(agent_after, AGENT_AFTER, "AgentAfter") \
	X(agent_caller, AGENT_CALLER, "AgentToken") \
	X(agent_sender, AGENT_SENDER, "AgentSender") \
	X(agent_needs, AGENT_NEEDS, "AgentNeeds") \
	X(agent_services_request, AGENT_SERVICES_REQUEST, "AgentServicesRequest") \
	X(agent_set_token, AGENT_SET_TOKEN, "AgentSetToken") \
	X(kept_tokens_request, KEPT_TOKENS_REQUEST, "KeptTokensRequest") \
	X(kept_tokens, KEPT_TOKENS, "KeptTokens") \
	X(agent_checks, AGENT_CHECKS, "AgentChecks") \
	X(check_definition, CHECK_DEFINITION, "CheckDefinition") \
	X(agent_register_service, AGENT_REGISTER_SERVICE, "AgentRegisterService") \
	X(agent_register_check, AGENT_REGISTER_CHECK, "AgentRegisterCheck") \
	X(agent_id, AGENT_ID, "AgentID") \
	X(agent_maintenance, AGENT_MAINTENANCE, "AgentMaintenance") \
	X(agent_check_update, AGENT_CHECK_UPDATE, "AgentCheckUpdate") \
	X(stats_section, STATS_SECTION, "StatsSection") \
	X(stats, STATS, "Stats") \
	X(leader_report, LEADER_REPORT, "OperatorHealthReply") \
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
	X(serf_keyring_reply, SERF_KEYRING_REPLY, "SerfKeyringReply") \
	X(raft_follow, RAFT_FOLLOW, "RaftFollow") \
	X(raft_submit, RAFT_SUBMIT, "RaftSubmit") \
	X(raft_refused, RAFT_REFUSED, "RaftRefused") \
	X(raft_committed, RAFT_COMMITTED, "RaftCommitted") \
	X(raft_state, RAFT_STATE, "RaftState") \
	X(raft_peer, RAFT_PEER, "configEntry") \
	X(raft_contact, RAFT_CONTACT, "RaftContact") \
	X(snapshot_piece, SNAPSHOT_PIECE, "SnapshotPiece") \
	X(tried_piece, TRIED_PIECE, "TriedPiece") \
	X(amendment_request, AMENDMENT_REQUEST, "AmendmentRequest") \
	X(amendment, AMENDMENT, "Amendment") \
	X(raft_bootstrap, RAFT_BOOTSTRAP, "RaftBootstrap") \
	X(raft_leave, RAFT_LEAVE, "RaftLeave") \
	X(raft_change_request, RAFT_CHANGE_REQUEST, "RaftChange") \
	X(raft_address, RAFT_ADDRESS, "RaftAddress") \
	X(peer_forward, PEER_FORWARD, "PeerForward") \
	X(peer_exchange, PEER_EXCHANGE, "PeerExchange") \
	X(peer_reply, PEER_REPLY, "PeerReply") \
	X(archive_meta, ARCHIVE_META, "SnapshotMeta") \
	X(stored_meta, STORED_META, "fileSnapshotMeta") \
	X(raft_snapshot_open, RAFT_SNAPSHOT_OPEN, "RaftSnapshotOpen") \
	X(snapshot_opened, SNAPSHOT_OPENED, "SnapshotOpened") \
	X(snapshot_handle, SNAPSHOT_HANDLE, "SnapshotHandle") \
	X(snapshot_bytes, SNAPSHOT_BYTES, "SnapshotBytes") \
	X(snapshot_write, SNAPSHOT_WRITE, "SnapshotWrite") \
	X(gateway_summary, GATEWAY_SUMMARY, "GatewayConfig") \
	X(service_summary, SERVICE_SUMMARY, "ServiceSummary") \
	X(service_summary_request, SERVICE_SUMMARY_REQUEST, "ServiceDumpRequest") \
	X(service_summaries, SERVICE_SUMMARIES, "IndexedCheckServiceNodes") \
	X(reload_change, RELOAD_CHANGE, "ReloadChange") \
	X(reload_report, RELOAD_REPORT, "ReloadReport") \
	X(edge_issued, EDGE_ISSUED, "EdgeIssued") \
	X(edge_monitor, EDGE_MONITOR, "EdgeMonitor") \
	X(edge_log_line, EDGE_LOG_LINE, "EdgeLogLine")
/* clang-format on */

LOCAL_TYPES(TYPE_DECLARE)

#endif
