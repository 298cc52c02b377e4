/* The real state machine, and a model of catalogd/sharing/runs.c; see
 * shared_sim.h. */
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/fsm/fsm.h"
#include "catalogd/core/sharing/placement.h"
#include "catalogd/core/sharing/replicas.h"
#include "catalogd/core/sharing/sharing.h"
#include "shared_sim.h"

#define TOOL "198.51.100.1"

/* What the runner has yet to hear about an instance. */
struct news {
	bool is_changed, is_renewed;
};

static struct catalog {
	struct state state;
	uint64_t index;
	uint64_t round, told_round;
	struct news news[INSTANCES];
	bool has_lost_server;
	struct buf batch; /* encoded; empty unless one is under way */
	int batch_due;
} catalog;

/* --- Writes. --- */

static struct slice
node_of(const struct instance *i)
{
	return (shared_node_of(&world.scratch, slice_of_text(i->address)));
}

static const struct row *
row_of(const struct instance *i, enum table table)
{
	return (sharing_row_find(&catalog.state, &world.scratch, table,
	    node_of(i), slice_of_text(i->id)));
}

static struct news *
news_of(const struct instance *i)
{
	return (&catalog.news[i - world.instances]);
}

/* A machine's instance must always have the same node and ID, which no other
 * machine has. The tool's instances must all lie on the common node. */
static void
identity_check(const struct row *row)
{
	const struct service_row *s = SERVICE_OF(row);
	struct slice owner =
	    sharing_record_of(&catalog.state, &world.scratch, row)->owner;
	const struct instance *i;

	if (!slice_starts_with(s->address, SLICE("192."))) {
		if (owner.size > 0 || !slice_equal(s->node, SHARED_NODE))
			broken("Identity: a tool takes a machine's place");
		return;
	}
	i = instance_at(s->address);
	if (!slice_is(owner, i->address) || !slice_is(s->id, i->id) ||
	    !slice_equal(s->node, node_of(i)))
		broken("Identity: a node and an ID mean another machine");
}

/* The tool's instances have nothing to run. */
static void
row_follow(const struct row *row, bool is_new)
{
	struct slice node;

	if (row == NULL ||
	    (row->table != TABLE_SERVICES && row->table != TABLE_CHECKS))
		return;
	node = sharing_node_of(row);
	if (!shared_node_is_of_machine(node))
		return;
	news_of(instance_at(node))->is_changed = true;
	if (is_new && row->table == TABLE_SERVICES)
		news_of(instance_at(node))->is_renewed = true;
}

static void
change_follow(const struct change *change)
{
	row_follow(change->old, false);
	row_follow(change->new, change->old == NULL);
	if (change->new != NULL && change->new->table == TABLE_SERVICES)
		identity_check(change->new);
}

static void
commit(uint8_t type, const void *request)
{
	struct state *s = &catalog.state;
	struct fsm_result result = {};
	struct buf entry = {};

	buf_put_u8(&entry, type);
	type_encode_any(fsm_kind_of(type).entry, request, &entry);
	if (fsm_apply(s, ++catalog.index, buf_slice(&entry), &result) !=
		ERR_OK ||
	    result.is_refused)
		broken("an entry is refused");
	for (size_t i = 0; i < s->change_count; i++)
		change_follow(&s->changes[i]);
	for (size_t n = 0; n < INSTANCES; n++) {
		const struct row *row =
		    row_of(&world.instances[n], TABLE_CHECKS);

		stored_note(&world.instances[n],
		    row != NULL ? health_of(CHECK_OF(row)->status) : GONE);
	}
	world.writes++;
	fsm_result_deinit(&result);
	buf_deinit(&entry);
}

static void
submit(const char *op, struct shared_entry e)
{
	e.op = slice_of_text(op);
	commit(FSM_SHARED | FSM_IGNORE_UNKNOWN, &e);
}

/* Carry out a caller's request as the leader does. */
static void
request(const char *op, const char *caller, struct shared_entry e)
{
	e.op = slice_of_text(op);
	e.caller.address = slice_of_text(caller);
	if (placement_decide(&catalog.state, &world.scratch, &e))
		submit(op, e);
	else
		world.misses++;
}

void
catalog_register(const struct instance *i)
{
	struct slice id = slice_of_text(i->id);
	struct node_service service = { .id = id,
		.service = SLICE("web"),
		.address = slice_of_text(i->address) };
	struct check_type type = {
		.notes = arena_printf(&world.scratch, "%d", i->version),
		.deregister_critical_service_after =
		    duration_of(i->is_mortal ? REAP : 0),
	};
	struct shared_check check = { { .check_id = id }, &type };

	if (i->has_ttl) {
		type.ttl = duration_of(TTL);
	} else {
		type.http =
		    arena_printf(&world.scratch, "http://%s/", i->address);
		type.interval = duration_of(INTERVAL);
		type.failures_before_critical = i->threshold;
		type.success_before_passing = i->threshold;
	}
	*news_of(i) = (struct news){ .is_changed = true, .is_renewed = true };
	request("register", i->address,
	    (struct shared_entry){ .service = &service,
		.checks = { &check, 1 },
		.is_own_address = true });
}

void
catalog_deregister(const struct instance *i)
{
	request("deregister", i->address,
	    (struct shared_entry){ .id = slice_of_text(i->id) });
}

void
catalog_tool_register(const struct instance *i)
{
	struct node_service service = { .id = slice_of_text(i->id),
		.service = SLICE("web"),
		.address =
		    arena_printf(&world.scratch, "203.0.113.%d", 1 + draw(3)) };

	request("register", TOOL, (struct shared_entry){ .service = &service });
}

void
catalog_overwrite(const struct instance *i, const char *status)
{
	struct health_check check = { .node = node_of(i),
		.check_id = slice_of_text(i->id),
		.service_id = slice_of_text(i->id),
		.status = slice_of_text(status) };

	commit(FSM_REGISTER, &(struct register_request){ .node = check.node,
				 .skip_node_update = true,
				 .check = &check });
}

bool
catalog_report(const struct shared_report *report)
{
	struct shared_check checks[INSTANCES] = {};

	if (report->round != catalog.round)
		return (false);
	for (size_t i = 0; i < report->checks.count; i++) {
		struct health_check *check = &checks[i].check;

		*check = report->checks.items[i];
		check->node = shared_key_split(&check->check_id);
	}
	submit("report", (struct shared_entry){
			     .checks = { checks, report->checks.count } });
	return (true);
}

bool
catalog_reap(struct slice key, uint64_t round)
{
	struct slice node = shared_key_split(&key);

	if (round != catalog.round)
		return (false);
	submit("reap", (struct shared_entry){ .node = node, .id = key });
	return (true);
}

struct shared_update
catalog_resolve(const struct instance *i)
{
	const struct row *row = replicas_find(&catalog.state, &world.scratch,
	    TABLE_CHECKS, slice_of_text(i->id),
	    &(struct shared_caller){ .address = slice_of_text(i->address) });

	if (row == NULL)
		return ((struct shared_update){});
	return (
	    (struct shared_update){ .check_id = shared_key_of(&world.scratch,
					CHECK_OF(row)->node, CHECK_OF(row)->id),
		.create_index = CHECK_OF(row)->indexes.create_index });
}

/* --- Batches. --- */

void
catalog_round_begin(void)
{
	catalog.round = world.leader != NOBODY ? (uint64_t)++world.rounds : 0;
	catalog.has_lost_server = false;
	buf_reset(&catalog.batch);
	for (size_t i = 0; i < INSTANCES; i++)
		catalog.news[i] =
		    (struct news){ .is_changed = row_of(&world.instances[i],
						     TABLE_SERVICES) != NULL };
}

void
catalog_server_lost(void)
{
	catalog.has_lost_server = true;
}

static bool
has_news(void)
{
	for (size_t i = 0; i < INSTANCES; i++)
		if (catalog.news[i].is_changed)
			return (true);
	return (catalog.round != catalog.told_round || catalog.has_lost_server);
}

bool
catalog_is_idle(void)
{
	return (catalog.round != 0 && catalog.batch.size == 0 && !has_news());
}

static struct shared_instance
instance_read(const struct instance *i)
{
	struct slice id = slice_of_text(i->id);
	struct shared_instance one =
	    sharing_instance_of(&catalog.state, &world.scratch, node_of(i), id);

	one.id = shared_key_of(&world.scratch, node_of(i), id);
	if (one.service != NULL)
		one.service->id = one.id;
	for (size_t n = 0; n < one.checks.count; n++) {
		struct health_check *check = &one.checks.items[n].check;

		check->check_id = check->service_id = one.id;
	}
	return (one);
}

/* A batch may end anywhere. */
static void
batch_send(void)
{
	struct shared_instance items[INSTANCES];
	size_t size = is_unlucky() ? 1 + (size_t)draw(3) : INSTANCES;
	struct shared_batch batch = { .round = catalog.round,
		.has_lost_server = catalog.has_lost_server,
		.instances = { items, 0 } };

	for (size_t i = 0; i < INSTANCES && batch.instances.count < size; i++) {
		struct shared_instance *next = &items[batch.instances.count];

		if (!catalog.news[i].is_changed)
			continue;
		*next = instance_read(&world.instances[i]);
		next->is_renewed = catalog.news[i].is_renewed;
		catalog.news[i] = (struct news){};
		batch.instances.count++;
	}
	catalog.told_round = catalog.round;
	catalog.has_lost_server = false;
	type_encode(&shared_batch_type, &batch, &catalog.batch);
	catalog.batch_due = arrival_draw();
}

/* A batch is lost with the connection, at whose end healthd stops its runs. */
static void
batch_deliver(void)
{
	struct shared_batch batch = {};
	bool is_lost = is_unlucky() && draw(8) == 0;

	if (!is_lost &&
	    type_decode_all(&shared_batch_type, buf_slice(&catalog.batch),
		&world.scratch, &batch) != ERR_OK)
		broken("a batch cannot be decoded");
	runner_take(&batch);
	buf_reset(&catalog.batch);
	if (is_lost)
		catalog_round_begin();
}

/* A leader that is cut off tells its healthd nothing. */
void
catalog_tick(void)
{
	if (catalog.round != 0 && catalog.batch.size == 0 && has_news())
		batch_send();
	if (catalog.batch.size > 0 && catalog.batch_due <= world.now)
		batch_deliver();
}

void
catalog_init(void)
{
	catalog = (struct catalog){};
	state_init(&catalog.state);
	submit("begin",
	    (struct shared_entry){ .has_replicas = true, .has_nodes = true });
	catalog_round_begin();
}

void
catalog_deinit(void)
{
	state_deinit(&catalog.state);
	buf_deinit(&catalog.batch);
}
