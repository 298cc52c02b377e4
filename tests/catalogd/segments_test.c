/* A reply that is kept in segments has the bytes of a full read, after any
 * changes. SEED=n replays one history. */
#include "agent.h"
#include "catalogd/acl/trial.h"
#include "common/codec/delta.h"
#include "common/hash/blake2b.h"
#include "fixture.h"

#define COUNT(array)  (sizeof(array) / sizeof(*(array)))
#define NODES	      60
#define IDS	      4 /* on each node */
#define STEPS	      150
#define READ_SERVICES "service_prefix \"\" { policy = \"read\" }\n"

/* A view, and what an agent has made of its deltas. */
struct follower {
	struct call call;
	struct service_specific_request request;
	struct viewing viewing;
	struct segments segments;
	struct buf copy;
};

static struct agent agent;
static struct world world;
static struct tree by_service;
static unsigned seed;

static unsigned
below(unsigned end)
{
	return ((unsigned)rand_r(&seed) % end);
}

#define ANY_OF(...)                                  \
	((const char *const[]){ __VA_ARGS__ }[below( \
	    sizeof((const char *const[]){ __VA_ARGS__ }) / sizeof(char *))])

static void
invalidate(void)
{
	segments_invalidate(&by_service, &world.s, &world.arena);
	arena_reset(&world.arena);
}

static void
instance_put(const char *node, const char *id, const char *name)
{
	struct slice tag = T(ANY_OF("blue", "green"));
	struct node_service service = { .id = T(id),
		.service = T(name),
		.port = 80 + below(3),
		.tags = { &tag, 1 } };
	struct pair rack = { T("rack"), T(ANY_OF("a", "b")) };
	struct register_request r = { .node = T(node),
		.address = T("10.0.0.1"),
		.node_meta = { &rack, 1 },
		.skip_node_update = below(2),
		.service = below(8) > 0 ? &service : NULL };

	apply(&world, FSM_REGISTER, &register_request_type, &r);
}

/* A check may move between the instances of its node, and the node itself. */
static void
check_change(const char *node, const char *id)
{
	struct health_check check = { .node = T(node),
		.check_id = T(ANY_OF("c0", "c1", "c2")),
		.type = T(ANY_OF("http", "tcp")),
		.service_id = T(below(4) > 0 ? id : ""),
		.status = T(ANY_OF("passing", "critical")) };
	struct register_request r = { .node = T(node),
		.address = T("10.0.0.1"),
		.skip_node_update = true,
		.check = &check };

	apply(&world, FSM_REGISTER, &register_request_type, &r);
}

static void
change_at(unsigned number, unsigned kind)
{
	char node[16], id[16];

	snprintf(node, sizeof(node), "%s%02u", ANY_OF("n", "n", "N"), number);
	snprintf(id, sizeof(id), "i%u", below(IDS));
	if (kind < 8)
		instance_put(
		    node, id, below(6) > 0 ? "web" : ANY_OF("Web", "db"));
	else if (kind < 13)
		check_change(node, id);
	else if (kind == 13)
		deregister(&world, node, "", ANY_OF("c0", "c1", "c2"));
	else
		deregister(&world, node, kind == 14 ? id : "", "");
	invalidate();
}

/* Mostly one change. Sometimes many neighbours come or go, which splits or
 * empties segments. */
static void
change(void)
{
	unsigned first = below(NODES), kind = below(24);

	if (kind == 0)
		for (unsigned i = 0; i < NODES / 3; i++)
			change_at((first + i) % NODES, 15);
	else if (kind <= 2)
		for (unsigned i = 0; i < NODES * 2; i++)
			change_at((first + i / 6) % NODES, 0);
	else
		change_at(first, below(16));
}

/* Without a policy, ACLs are off. */
static void
follower_init(struct follower *f, enum method method, const char *policy)
{
	struct rights_source source = { .origin = RIGHTS_POLICY };
	struct identity *caller;
	struct buf why = { 0 };
	struct rights *rights;
	struct trial *trial;

	*f = (struct follower){ .request.service_name = T("web"),
		.call = {
		    .edge = agent.d.edges[DAEMON_raftd], .method = method } };
	if (policy == NULL)
		return;
	source.name = T("test");
	source.text = T(policy);
	if (rights_new(&source, 1, RIGHTS_DENY, &rights, &why) != ERR_OK)
		fatal("%s", buf_text(&why));
	caller = identity_of_rights(source.name, rights);
	trial = judge_open(&agent.c, &f->call);
	judge_set_caller(trial, caller);
	trial->is_authorized = true;
	identity_release(caller);
}

static void
follower_init_any(struct follower *f)
{
	static struct slice tag = { (const uint8_t *)"blue", 4 };
	static struct pair rack = { { (const uint8_t *)"rack", 4 },
		{ (const uint8_t *)"a", 1 } };
	bool is_health = below(3) > 0;

	follower_init(f,
	    is_health ? METHOD_Health_ServiceNodes
		      : METHOD_Catalog_ServiceNodes,
	    ANY_OF(NULL, "", READ_SERVICES "node \"n07\" { policy = \"read\" }",
		READ_SERVICES "node_prefix \"\" { policy = \"read\" }\n"
			      "node \"n31\" { policy = \"deny\" }",
		"node_prefix \"\" { policy = \"read\" }\n"
		"service \"web\" { policy = \"read\" }"));
	f->request.options.filter =
	    T(is_health ? ANY_OF("", "", "Service.Port != 80",
			      "Checks.Status == critical")
			: ANY_OF("", "ServicePort == 81"));
	f->request.tag_filter = below(4) == 0;
	f->request.service_tags = (struct slice_list){ &tag, 1 };
	f->request.node_meta_filters =
	    (struct pair_list){ &rack, below(4) == 0 };
	if (below(8) == 0) /* is read whole */
		f->request.source.node = T("n01");
}

static void
follower_deinit(struct follower *f)
{
	segments_deinit(&f->segments);
	judge_close(&f->call);
	arena_deinit(&f->call.arena);
	buf_deinit(&f->copy);
}

static void
segments_scan(struct follower *f, struct segments *g, struct state *state)
{
	viewing_init(&f->viewing, &agent.c, &f->call, &f->request, NULL);
	CHECK(segments_read(g, &f->viewing, state, &state->arena));
}

/* Compare with a full read, and with segments that have no history. */
static void
check_reply(struct follower *f, struct state *state)
{
	struct buf whole = { 0 }, joined = { 0 };
	uint8_t digest[BLAKE2B_BYTES];
	struct segments anew = { 0 };
	bool earns_pass;

	type_encode(method_rows[f->call.method].reply,
	    viewing_read(&f->viewing.scan, state, &state->arena), &whole);
	earns_pass = f->viewing.earns_pass;
	segments_put(&f->segments, &joined);
	CHECK(slice_equal(buf_slice(&joined), buf_slice(&whole)));
	CHECK(slice_equal(buf_slice(&f->copy), buf_slice(&whole)));
	CHECK_EQ(f->segments.now.index,
	    f->viewing.view.index > 0 ? f->viewing.view.index : 1);
	if (below(8) == 0) {
		segments_prepare(&anew);
		segments_scan(f, &anew, state);
		CHECK_EQ(f->viewing.earns_pass, earns_pass);
		CHECK(memcmp(anew.next.digest, f->segments.now.digest,
			  VIEW_DIGEST_BYTES) == 0);
		blake2b(buf_slice(&whole), digest);
		CHECK(whole.size > 32768 ||
		      memcmp(digest, anew.next.digest, VIEW_DIGEST_BYTES) == 0);
	}
	segments_deinit(&anew);
	buf_deinit(&whole);
	buf_deinit(&joined);
}

/* Commit the scan, and follow it by its delta. Returns the delta's size, and
 * how many instances were read. */
static size_t
commit(struct follower *f, size_t *instances)
{
	struct buf delta = { 0 }, next = { 0 };
	size_t size;

	segments_put_delta(&f->segments, &delta);
	CHECK_EQ(delta_apply(buf_slice(&f->copy), buf_slice(&delta),
		     VIEW_BYTES_MAX, &next),
	    ERR_OK);
	CHECK_EQ(segments_differ(&f->segments),
	    !slice_equal(buf_slice(&f->copy), buf_slice(&next)));
	*instances = segments_commit(&f->segments);
	buf_deinit(&f->copy);
	f->copy = next;
	size = delta.size;
	buf_deinit(&delta);
	return (size);
}

/* As a worker does: on a copy, while the state changes. The first read is cut
 * short by its budget, and some scans are given up. */
static void
scan_beside_changes(struct follower *f)
{
	size_t budget = below(40), instances;
	struct state copy;

	segments_prepare(&f->segments);
	state_init_copy(&copy, &world.s);
	viewing_init(&f->viewing, &agent.c, &f->call, &f->request, NULL);
	copy.budget = &budget;
	(void)segments_read(&f->segments, &f->viewing, &copy, &copy.arena);
	copy.budget = NULL;
	segments_subscribe(&f->segments, &f->viewing, &by_service);
	while (below(3) == 0)
		change();
	segments_scan(f, &f->segments, &copy);
	if (below(10) == 0)
		segments_discard(&f->segments);
	else {
		(void)commit(f, &instances);
		check_reply(f, &copy);
	}
	state_deinit(&copy);
}

static void
history_run(unsigned first_seed)
{
	struct follower followers[3];

	printf("# SEED=%u\n", seed = first_seed);
	world_init(&world);
	for (size_t i = 0; i < COUNT(followers); i++)
		follower_init_any(&followers[i]);
	for (unsigned step = 0; step < STEPS; step++) {
		struct follower *f = &followers[below(COUNT(followers))];

		change();
		if (below(20) == 0) { /* other rights, or another request */
			follower_deinit(f);
			follower_init_any(f);
		}
		scan_beside_changes(f);
	}
	for (size_t i = 0; i < COUNT(followers); i++)
		follower_deinit(&followers[i]);
	CHECK(RB_EMPTY(&by_service));
	world_deinit(&world);
}

static void
test_random_histories(void)
{
	const char *only = getenv("SEED");

	if (only != NULL)
		history_run((unsigned)strtoul(only, NULL, 10));
	for (unsigned i = 1; only == NULL && i <= 4; i++)
		history_run(i);
}

static size_t
scan_at_once(struct follower *f, size_t *instances)
{
	segments_prepare(&f->segments);
	segments_scan(f, &f->segments, &world.s);
	segments_subscribe(&f->segments, &f->viewing, &by_service);
	return (commit(f, instances));
}

static void
test_one_change_reads_one_segment(void)
{
	struct follower f;
	size_t instances;
	char node[16];

	world_init(&world);
	follower_init(&f, METHOD_Health_ServiceNodes, NULL);
	for (unsigned i = 0; i < 2000; i++) {
		snprintf(node, sizeof(node), "n%u", i);
		service_put(&world, node, "web", "web", 80);
	}
	(void)scan_at_once(&f, &instances);
	CHECK_EQ(instances, 2000);
	for (unsigned i = 0; i < 20; i++) {
		snprintf(node, sizeof(node), "n%u", below(2000));
		service_put(&world, node, "db", "db", 80);
		invalidate();
		check_put(&world, node, "up", i % 2 ? "web" : "", "critical");
		invalidate();
		CHECK(scan_at_once(&f, &instances) < 1024);
		CHECK(instances <= VIEW_RANGE_MAX);
	}
	check_reply(&f, &world.s);
	segments_invalidate_all(&by_service);
	(void)scan_at_once(&f, &instances);
	CHECK_EQ(instances, 2000);
	follower_deinit(&f);
	world_deinit(&world);
}

/* To the rules, Web is another service. A reply with such a row must not be
 * shared by all tokens that may read web, whichever segment has it. */
static void
test_one_segment_forfeits_the_pass(void)
{
	struct follower f;
	size_t instances;
	char node[16];

	world_init(&world);
	for (unsigned i = 0; i < 4 * VIEW_RANGE_MAX; i++) {
		snprintf(node, sizeof(node), "n%u", i);
		service_put(&world, node, "web", i > 0 ? "web" : "Web", 80);
	}
	follower_init(&f, METHOD_Health_ServiceNodes,
	    READ_SERVICES "node_prefix \"\" { policy = \"read\" }");
	(void)scan_at_once(&f, &instances);
	CHECK(!f.viewing.earns_pass);
	follower_deinit(&f);
	world_deinit(&world);
}

int
main(void)
{
	static call_fn *const none[METHOD_COUNT];
	char path[64];

	agent_init(&agent, none);
	snprintf(path, sizeof(path), "%s/page", agent.folder);
	agent.c.page = genpage_create(path);
	tree_init(&by_service);
	RUN(test_random_histories);
	RUN(test_one_change_reads_one_segment);
	RUN(test_one_segment_forfeits_the_pass);
	genpage_close(agent.c.page);
	agent_deinit(&agent);
	return (tap_done());
}
