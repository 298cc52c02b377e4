/*
 * An operation costs its own size: in ten times the state it visits at most
 * twice as many rows.
 *
 * The linker wraps the look-ups of btree.h (tests.mk), so the daemon pays
 * nothing for the count, and copies of the state are counted too. A write
 * includes the notification of its watchers.
 */
#include "catalogd/core/acl/acl.h"
#include "catalogd/core/catalog/traffic_mark.h"
#include "catalogd/core/sharing/sharing.h"
#include "catalogd/read/query_run.h"
#include "common/model/fsm_kinds.h"
#include "common/model/instance_health.h"
#include "common/model/mesh/chain_types.h"
#include "common/model/mesh/intention_types.h"
#include "watching.h"

#define SMALL 100 /* machines */
#define OWN   7	  /* the machine that the operations concern */
#define BUSY  0	  /* the machine that has a session for each other one */
#define NEW   999999

/* --- Counting. --- */

static size_t visits;

typeof(btree_find) __real_btree_find, __wrap_btree_find;
typeof(btree_first) __real_btree_first, __wrap_btree_first;
typeof(btree_next) __real_btree_next, __wrap_btree_next;

struct row *
__wrap_btree_find(const struct btree *tree, struct slice key)
{
	visits++;
	return (__real_btree_find(tree, key));
}

struct row *
__wrap_btree_first(const struct btree *tree, struct slice prefix,
    struct slice from, struct btree_cursor *cursor)
{
	visits++;
	return (__real_btree_first(tree, prefix, from, cursor));
}

struct row *
__wrap_btree_next(struct btree_cursor *cursor)
{
	visits++;
	return (__real_btree_next(cursor));
}

/* --- Names. --- */

static struct slice
named(const char *kind, size_t n)
{
	return (arena_printf(&arena, "%s%zu", kind, n));
}

static struct slice
uuid_of(unsigned kind, size_t n)
{
	return (arena_printf(&arena, "%08u-2222-3333-4444-%012zu", kind, n));
}

static struct slice
address_of(unsigned net, size_t n)
{
	return (arena_printf(
	    &arena, "%u.%zu.%zu.%zu", net, n >> 16, n >> 8 & 255, n & 255));
}

#define NODE_ID(n)	    uuid_of(1, n)
#define SESSION_ID(n)	    uuid_of(2, n)
#define BUSY_SESSION_ID(n)  uuid_of(3, n)
#define TOKEN_ID(n)	    uuid_of(4, n)
#define QUERY_ID(n)	    uuid_of(5, n)
#define INTENTION_ID(n)	    uuid_of(6, n)
#define NODE_ADDRESS(n)	    address_of(10, n)
#define INSTANCE_ADDRESS(n) address_of(172, n)

/* --- Writes. Each takes the number of a machine. --- */

static void
submit(uint8_t type, const void *request)
{
	CHECK(commit(type, fsm_kind_of(type).entry, request));
	CHECK(agent.c.state->change_count > 0);
}

static void
node_register(size_t n)
{
	struct pair version = { T("version"), named("", agent.c.applied) };

	submit(FSM_REGISTER, &(struct register_request){ .id = NODE_ID(n),
				 .node = named("node", n),
				 .address = NODE_ADDRESS(n),
				 .node_meta = { &version, 1 } });
}

static void
instance_submit(size_t n, struct node_service service)
{
	service.port = (int64_t)agent.c.applied;
	submit(
	    FSM_REGISTER, &(struct register_request){ .node = named("node", n),
			      .skip_node_update = true,
			      .service = &service });
}

/* All machines run this service. */
static void
common_register(size_t n)
{
	struct slice tag = named("v", n == NEW);

	instance_submit(n, (struct node_service){ .id = T("common"),
			       .service = T("common"),
			       .address = INSTANCE_ADDRESS(n),
			       .tags = { &tag, 1 } });
}

/* The number of names stays, as catalog/services lists them all. */
static struct slice
service_of(size_t n)
{
	return (n == OWN ? T("own") : named("service", n % 20));
}

static void
service_register(size_t n)
{
	instance_submit(
	    n, (struct node_service){ .id = T("s"), .service = service_of(n) });
}

static void
proxy_register(size_t n)
{
	instance_submit(
	    n, (struct node_service){ .id = T("proxy"),
		   .service = T("proxy"),
		   .kind = T("connect-proxy"),
		   .proxy.destination_service_name = service_of(n) });
}

static void
check_submit(size_t n, const char *id, const char *of, const char *status)
{
	struct health_check check = { .node = named("node", n),
		.check_id = T(id),
		.service_id = T(of),
		.status = T(status) };

	submit(FSM_REGISTER, &(struct register_request){ .node = check.node,
				 .skip_node_update = true,
				 .check = &check });
}

static void
checks_register(size_t n)
{
	check_submit(n, "alive", "", "passing");
	check_submit(n, "disk", "", "passing");
	check_submit(n, "http", "common", "passing");
}

static void
instance_fail(size_t n)
{
	check_submit(n, "http", "common", "critical");
}

static void
disk_fail(size_t n)
{
	check_submit(n, "disk", "", "critical");
}

static void
node_fail(size_t n)
{
	check_submit(n, "alive", "", "critical");
}

static void
removal_submit(size_t n, const char *service, const char *check)
{
	submit(FSM_DEREGISTER,
	    &(struct deregister_request){ .node = named("node", n),
		.service_id = T(service),
		.check_id = T(check) });
}

static void
check_deregister(size_t n)
{
	removal_submit(n, "", "disk");
}

static void
common_deregister(size_t n)
{
	removal_submit(n, "common", "");
}

static void
node_deregister(size_t n)
{
	removal_submit(n, "", "");
}

static void
session_submit(const char *op, struct slice id, size_t n)
{
	struct slice check = T("alive");

	submit(FSM_SESSION, &(struct session_request){ .op = T(op),
				.session = { .id = id,
				    .node = named("node", n),
				    .node_checks = { &check, 1 } } });
}

static void
session_create_own(size_t n)
{
	session_submit("create", SESSION_ID(n), n);
}

static void
session_create_busy(size_t n)
{
	session_submit("create", BUSY_SESSION_ID(n), BUSY);
}

static void
session_destroy_busy(size_t n)
{
	session_submit("destroy", BUSY_SESSION_ID(n), BUSY);
}

static struct dir_entry
entry_at(size_t n, const char *name)
{
	return ((struct dir_entry){
	    .key = arena_printf(&arena, "apps/%zu/%s", n, name),
	    .flags = agent.c.applied,
	    .session = SESSION_ID(n) });
}

static void
key_submit(const char *op, size_t n, const char *name)
{
	submit(FSM_KVS,
	    &(struct kvs_request){ .op = T(op), .dir_ent = entry_at(n, name) });
}

static void
key_set(size_t n)
{
	key_submit("set", n, "key");
}

static void
key_delete(size_t n)
{
	key_submit("delete", n, "key");
}

static void
key_lock(size_t n)
{
	key_submit("lock", n, "lock");
}

static void
key_unlock(size_t n)
{
	key_submit("unlock", n, "lock");
}

static void
tree_delete(size_t n)
{
	key_submit("delete-tree", n, "");
}

static void
txn_submit(size_t n)
{
	struct txn_kv_op set = { .verb = T("set"),
		.dir_ent = entry_at(n, "t") };
	struct txn_kv_op get = { .verb = T("get-tree"),
		.dir_ent = entry_at(n, "") };
	struct txn_op ops[] = { { .kv = &set }, { .kv = &get } };

	submit(FSM_TXN, &(struct txn_request){ .ops = { ops, COUNT_OF(ops) } });
}

static void
token_create(size_t n)
{
	struct acl_token token = { TOKEN_ID(n), named("secret", n) };

	submit(acl_kinds[ACL_TOKENS].set_entry,
	    &(struct acl_batch){ .objects = { &token, 1 } });
}

static void
token_delete(size_t n)
{
	struct slice id = TOKEN_ID(n);

	submit(acl_kinds[ACL_TOKENS].delete_entry,
	    &(struct acl_batch){ .ids = { &id, 1 } });
}

static void
entry_submit(const char *op, size_t n)
{
	submit(FSM_CONFIG_ENTRY, &(struct config_entry_request){ .op = T(op),
				     .entry = { .kind = T("service-defaults"),
					 .name = named("app", n),
					 .protocol = T("http") } });
}

static void
entry_write(size_t n)
{
	entry_submit("upsert", n);
}

static void
entry_delete(size_t n)
{
	entry_submit("delete", n);
}

static void
resolver_write(size_t n)
{
	submit(
	    FSM_CONFIG_ENTRY, &(struct config_entry_request){ .op = T("upsert"),
				  .entry = { .kind = T("service-resolver"),
				      .name = named("app", n) } });
}

static void
intention_create(size_t n)
{
	submit(FSM_INTENTION,
	    &(struct intention_request){ .op = T("create"),
		.intention = &(struct intention){ .id = INTENTION_ID(n),
		    .source_ns = T("default"),
		    .source_name = T("common"),
		    .destination_ns = T("default"),
		    .destination_name = named("app", n),
		    .action = T("allow") } });
}

static void
coordinate_update(size_t n)
{
	struct coordinate one = { .node = named("node", n),
		.coord = &(struct vivaldi_coord){ .error = 1 } };

	submit(FSM_COORDINATES, &(struct coordinates){ .value = { &one, 1 } });
}

static void
query_create(size_t n)
{
	submit(
	    FSM_QUERY, &(struct prepared_query_request){ .op = T("create"),
			   .query = &(struct prepared_query){ .id = QUERY_ID(n),
			       .name = named("query", n),
			       .service = { .service = service_of(n),
				   .near = T("_ip") } } });
}

/* A terminating gateway for all services. */
static void
gateway_write(void)
{
	struct linked_service all = { .name = T("*") };

	submit(
	    FSM_CONFIG_ENTRY, &(struct config_entry_request){ .op = T("upsert"),
				  .entry = { .kind = T("terminating-gateway"),
				      .name = T("gateway"),
				      .services = { &all, 1 } } });
}

/* Chains need the trust domain. */
static void
ca_configure(void)
{
	submit(FSM_CA,
	    &(struct ca_request){ .op = T("set-config"),
		.config = &(struct ca_configuration){
		    .cluster_id = uuid_of(0, 0), .provider = T("consul") } });
}

/* All shared instances are on one node. */
static void
shared_submit(const char *op, size_t n, const char *status)
{
	struct slice id = named("shared", n);
	const struct row *old =
	    sharing_check_find(agent.c.state, &arena, SHARED_NODE, id);
	struct shared_check check = {
		.check = { .check_id = id, .status = T(status) },
		.type = &(struct check_type){ .ttl = SECONDS(10) },
	};

	if (old != NULL)
		check.check.indexes = CHECK_OF(old)->indexes;
	submit(FSM_SHARED | FSM_IGNORE_UNKNOWN,
	    &(struct shared_entry){ .op = T(op),
		.id = id,
		.service = &(struct node_service){ .id = id,
		    .service = T("shared"),
		    .port = (int64_t)agent.c.applied },
		.checks = { &check, 1 } });
}

static void
shared_register(size_t n)
{
	shared_submit("register", n, "passing");
}

static void
shared_warn(size_t n)
{
	shared_submit("report", n, "warning");
}

static void
shared_deregister(size_t n)
{
	shared_submit("deregister", n, "");
}

static void
shared_mark(size_t n)
{
	submit(FSM_TRAFFIC_MARK | FSM_IGNORE_UNKNOWN,
	    &(struct traffic_mark_entry){ .op = T("set"),
		{ .node = SHARED_NODE,
		    .service_id = named("shared", n),
		    .service_name = T("shared") } });
}

/* --- Reads. --- */

/* Read a view, and check that its reply has this text. */
#define READ(method, reply, text, request, ...) \
	read_for(method, &reply##_type, text, &(struct request){ __VA_ARGS__ })

static void
read_for(enum method method, const struct type *reply, struct slice text,
    const void *request)
{
	struct watcher *w = &watchers[0];

	watcher_read(w, method, reply, request);
	if (memmem(w->reply.data, w->reply.size, text.data, text.size) == NULL)
		printf("# %s lacks %.*s\n", reply->name, SLICE_ARGS(text));
	CHECK(memmem(w->reply.data, w->reply.size, text.data, text.size));
}

static void
node_read(size_t n)
{
	struct slice node = named("node", n);

	READ(METHOD_Catalog_NodeServices, indexed_node_services, node,
	    node_specific_request, .node = node);
	READ(METHOD_Catalog_NodeServiceList, indexed_node_service_list, node,
	    node_specific_request, .node = NODE_ID(n));
	READ(METHOD_Health_NodeChecks, indexed_health_checks, node,
	    node_specific_request, .node = node);
	READ(METHOD_Internal_NodeInfo, indexed_node_dump, node,
	    node_specific_request, .node = node);
	READ(METHOD_Coordinate_Node, indexed_coordinates, node,
	    node_specific_request, .node = node);
}

static void
service_read(size_t n)
{
	struct slice node = named("node", n), name = service_of(n);

	READ(METHOD_Catalog_ServiceNodes, indexed_service_nodes, node,
	    service_specific_request, .service_name = name);
	READ(METHOD_Health_ServiceNodes, indexed_check_service_nodes, node,
	    service_specific_request, .service_name = name,
	    .source = { .datacenter = T("dc1"), .node = node });
	READ(METHOD_Health_ServiceChecks, indexed_health_checks, T("Index"),
	    service_specific_request, .service_name = name);
}

static void
mesh_read(size_t n)
{
	READ(METHOD_Health_ServiceNodes, indexed_check_service_nodes,
	    named("node", n), service_specific_request,
	    .service_name = service_of(n), .connect = true);
}

static void
node_address_read(size_t n)
{
	READ(METHOD_Catalog_ListNodes, indexed_nodes, named("node", n),
	    dc_specific_request, .node_address = NODE_ADDRESS(n));
}

static void
instance_address_read(size_t n)
{
	READ(METHOD_Catalog_ServiceNodes, indexed_service_nodes,
	    named("node", n), service_specific_request,
	    .service_address = INSTANCE_ADDRESS(n));
}

static void
names_read(size_t n)
{
	READ(METHOD_Catalog_ListServices, indexed_services, service_of(n),
	    dc_specific_request, .datacenter = T("dc1"));
	READ(METHOD_Catalog_ServiceList, indexed_service_list, service_of(n),
	    dc_specific_request, .datacenter = T("dc1"));
	READ(METHOD_Health_Counts, indexed_instance_counts, service_of(n),
	    dc_specific_request, .datacenter = T("dc1"));
}

/* The instances of this service are older than the gateway. */
static void
gateway_read(size_t)
{
	READ(METHOD_Health_ServiceNodes, indexed_check_service_nodes,
	    T("Index"), service_specific_request, .service_name = T("common"),
	    .connect = true);
}

static void
critical_read(size_t n)
{
	READ(METHOD_Health_ChecksInState, indexed_health_checks,
	    named("node", n), checks_in_state_request, .state = T("critical"));
}

static void
key_read(size_t n)
{
	struct slice key = entry_at(n, "lock").key,
		     folder = entry_at(n, "").key;

	READ(METHOD_KVS_Get, indexed_dir_entries, key, key_request, .key = key);
	READ(METHOD_KVS_List, indexed_dir_entries, key, key_request,
	    .key = folder);
	READ(METHOD_KVS_ListKeys, indexed_key_list, key, key_list_request,
	    .prefix = folder);
}

static void
session_read(size_t n)
{
	READ(METHOD_Session_Get, indexed_sessions, SESSION_ID(n),
	    session_specific_request, .session_id = SESSION_ID(n));
	READ(METHOD_Session_NodeSessions, indexed_sessions, SESSION_ID(n),
	    node_specific_request, .node = named("node", n));
}

static void
token_read(size_t n)
{
	READ(METHOD_ACL_TokenRead, acl_token_found, TOKEN_ID(n), acl_query,
	    .id = named("secret", n));
}

static void
chain_read(size_t n)
{
	READ(METHOD_DiscoveryChain_Get, chain_response, T("http"),
	    chain_request, .name = named("app", n));
	READ(METHOD_ConfigEntry_ResolveServiceConfig, defaults_response,
	    T("http"), defaults_request, .name = named("app", n));
}

static void
intentions_read(size_t n)
{
	struct intention_end end = { T("default"), named("app", n) };

	READ(METHOD_Intention_Match, intention_matches, INTENTION_ID(n),
	    intention_query,
	    .match =
		&(struct intention_match){ T("destination"), { &end, 1 } });
}

/* The address of the caller is the last in the order of nodes. */
static void
query_execute(size_t n)
{
	const struct state *s = agent.c.state;
	const struct prepared_query query = {
		.service = { .service = service_of(n), .near = T("_ip") }
	};
	const struct prepared_query_execute_request q = {
		.source = { .datacenter = T("dc1"), .ip = NODE_ADDRESS(NEW) }
	};
	struct prepared_query_execute_response reply = {};
	bool is_without;
	struct slice near = query_near(s, &query, &q, T("dc1"), &is_without);

	query_run(&(struct view){ .state = s, .arena = &arena }, &query, false,
	    &reply);
	query_sort(s, near, &arena, &reply);
	CHECK(slice_equal(near, named("node", NEW)));
	CHECK_EQ(reply.nodes.count, 1);
}

/* --- The operations, in the order in which they run. --- */

/* clang-format off */
#define OPERATION(run, machine) { #run " " #machine, run, machine }

static const struct operation {
	const char *name;
	void (*run)(size_t machine);
	size_t machine;
} operations[] = {
	OPERATION(node_register,         NEW),
	OPERATION(node_register,         OWN),
	OPERATION(common_register,       NEW),
	OPERATION(common_register,       OWN),
	OPERATION(service_register,      NEW),
	OPERATION(proxy_register,        NEW),
	OPERATION(checks_register,       NEW),
	OPERATION(instance_fail,         OWN),
	OPERATION(disk_fail,             BUSY),
	OPERATION(session_create_own,    NEW),
	OPERATION(session_create_busy,   NEW),
	OPERATION(key_set,               OWN),
	OPERATION(key_lock,              NEW),
	OPERATION(txn_submit,            OWN),
	OPERATION(token_create,          NEW),
	OPERATION(entry_write,           NEW),
	OPERATION(resolver_write,        NEW),
	OPERATION(intention_create,      NEW),
	OPERATION(coordinate_update,     OWN),
	OPERATION(query_create,          NEW),
	OPERATION(shared_register,       NEW),
	OPERATION(shared_register,       OWN),
	OPERATION(shared_warn,           OWN),
	OPERATION(shared_mark,       NEW),
	OPERATION(shared_register,       BUSY),

	OPERATION(node_read,             OWN),
	OPERATION(service_read,          OWN),
	OPERATION(mesh_read,             OWN),
	OPERATION(node_address_read,     OWN),
	OPERATION(instance_address_read, OWN),
	OPERATION(names_read,            OWN),
	OPERATION(gateway_read,          OWN),
	OPERATION(critical_read,         OWN),
	OPERATION(key_read,              OWN),
	OPERATION(session_read,          OWN),
	OPERATION(token_read,            OWN),
	OPERATION(chain_read,            OWN),
	OPERATION(intentions_read,       OWN),
	OPERATION(query_execute,         OWN),

	OPERATION(key_delete,            OWN),
	OPERATION(key_unlock,            NEW),
	OPERATION(tree_delete,           NEW),
	OPERATION(session_destroy_busy,  OWN),
	OPERATION(token_delete,          OWN),
	OPERATION(entry_delete,          OWN),
	OPERATION(node_fail,             NEW),
	OPERATION(check_deregister,      BUSY),
	OPERATION(common_deregister,     BUSY),
	OPERATION(node_deregister,       OWN),
	OPERATION(shared_deregister,     OWN),
};
/* clang-format on */

/* Each machine adds a row to each table, and leaves a tombstone. */
static void (*const filling[])(size_t) = { node_register, common_register,
	service_register, proxy_register, checks_register, session_create_own,
	session_create_busy, key_set, key_delete, key_lock, token_create,
	entry_write, resolver_write, intention_create, coordinate_update,
	query_create, shared_register };

static void
visits_count(size_t machines, size_t *counts)
{
	watching_begin(1);
	shared_submit("begin", 0, "");
	for (size_t n = 0; n < machines; n++)
		for (size_t i = 0; i < COUNT_OF(filling); i++)
			filling[i](n);
	shared_mark(BUSY); /* it must not burden the other instances */
	gateway_write();
	ca_configure();
	node_read(OWN); /* some work is done only while there is a watch */
	for (size_t i = 0; i < COUNT_OF(operations); i++) {
		visits = 0;
		operations[i].run(operations[i].machine);
		counts[i] = visits;
	}
	watching_end();
}

static void
ten_times_the_state_takes_at_most_twice_the_visits(void)
{
	size_t small[COUNT_OF(operations)], large[COUNT_OF(operations)];

	visits_count(SMALL, small);
	visits_count(10 * SMALL, large);
	for (size_t i = 0; i < COUNT_OF(operations); i++) {
		printf("# %s: %zu rows, then %zu\n", operations[i].name,
		    small[i], large[i]);
		CHECK(small[i] > 0);
		CHECK(large[i] <= 2 * small[i]);
	}
}

int
main(void)
{
	log_set_level(LOG_LEVEL_NONE);
	RUN(ten_times_the_state_takes_at_most_twice_the_visits);
	return (tap_done());
}
