/*
 * The structs that programs exchange and store, and the rules for them that
 * several programs need. A file *_types.h has tables from which the structs are
 * made; common/codec/type.h explains the rows.
 *
 * Consul's structs:
 *
 *	rpc_types.c         RPC, the Raft log and snapshots
 *	acl_types.c         tokens, policies, roles and auth methods
 *	oidc_types.c        logins through OpenID Connect
 *	definition_types.c  the definition of a check
 *	check_fields.h      the types of checks, and their fields
 *	api_types.c         HTTP answers that commands parse and print again
 *	user_event.c        the envelope of a user event
 *	member_status.h     the status of a member
 *	grpc_status.h       the codes with which a gRPC call ends
 *	mesh/               all that belongs to the service mesh
 *
 * Structs between the daemons of one agent:
 *
 *	edge_types.c   those that all daemons use
 *	local_types.c  the agent's own services, checks and tokens; reloads
 *	serf_types.c   members, user events and keyrings, for gossipd
 *	raft_types.c   the log, calls and archives, for raftd
 *
 * Structs of features that Consul does not have:
 *
 *	view_types.c          the caches of client agents
 *	change_types.c        streams of changes
 *	history_types.c       the past of keys
 *	readers_types.c       who reads a key or a service
 *	shared_types.c        shared services
 *	shared_node.c         the names of their nodes
 *	traffic_mark_types.c  marks that keep instances out of traffic
 *	safeguard_types.c     limits on calls, and floors of health
 *	enroll_types.c        join tokens and enrolled machines
 *	compare_types.c       the comparison of the servers' states and clocks
 *	status_types.c        the `status` command
 *	load_types.c          the `top` command
 *	why_types.c           the `why` command
 *	deploy_types.c        the `deploy` command
 *
 * Rules for services and checks:
 *
 *	definition_rules.c   finds the faults of a definition
 *	meta.c               checks the metadata of nodes and services
 *	ports.c              the named ports of a service
 *	tagged.c             chooses among tagged addresses
 *	agent_hash.c         hashes the definition of a service
 *	passing.c            keeps the instances whose checks pass
 *	floor.c              keeps failing instances while too few pass
 *	instance_health.c    an instance's health in one word, and counts of it
 *	summary.c            sums up instances by name
 *	maintenance_id.h     the IDs of the checks of maintenance mode
 *	shared_name.h        names a shared instance for any machine
 *	traffic_mark_echo.h  shows a traffic mark under such an ID
 *
 * DNS, for dnsd and the `why` command:
 *
 *	dns_name.c      names in wire form
 *	dns_question.c  finds out what a question is about
 *	dns_instance.c  decides whether and how an instance is given
 *	query_dns.h     our additions to the execution of a prepared query
 *
 * Stored data:
 *
 *	level.c         numbers what a release can store and answer
 *	fsm_kinds.c     the types of log entries and snapshot records
 *	record_blame.c  names a record that cannot be loaded
 *	amended_line.h  how a restore says what it has kept
 *	raft_file.c     checks the header of raft.db
 *	raft_receipt.c  raft.receipt, which reveals lost writes
 *	trust_file.c    the file with an enrolled agent's record of trust
 *
 * Tags, events and keys by which agents and commands coordinate:
 *
 *	restart.h        the restart of a whole agent
 *	clone.h          two live machines with one node ID
 *	removal_event.h  tells a client that it was removed
 *	trouble_tag.h    announces an agent's faults and warnings
 *	move_key.c       moves clients to other servers
 *
 * Errors, conditions and output:
 *
 *	errors.c           the kinds of errors that decide something
 *	outage_texts.h     the texts of errors for which no request is to blame
 *	enroll_verdict.c   the verdicts on a machine that wants to enroll
 *	condition_table.h  every condition that an agent reports
 *	status_faults.c    says what is wrong, and what to do about it
 *	change_text.c      the text of a stream of changes
 *	change_input.c     the input of a program that runs for changes
 *	forwarded_for.c    prints a client's real and claimed address
 *	secret_kinds.h     the kinds of secrets in a configuration
 *	json_hidden.c      prints a struct with its secrets hidden
 */
#ifndef COMMON_MODEL_H
#define COMMON_MODEL_H
#endif
