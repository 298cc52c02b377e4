/* The real state machine, and a model of catalogd/sharing/runs.c; see
 * shared_sim.h. */
#include "catalogd/core/check.h"
#include "catalogd/core/fsm.h"
#include "catalogd/core/sharing.h"
#include "shared_sim.h"

static struct catalog {
	struct state state;
	uint64_t index;
	uint64_t round, told_round;
	bool is_changed[INSTANCES], is_renewed[INSTANCES];
	bool has_lost_server;
	struct buf batch; /* encoded; empty unless one is under way */
	int batch_due;
} catalog;

/* --- Writes. --- */

static void
row_follow(const struct row *row)
{
	struct instance *i;

	if (row == NULL || row->table != TABLE_CHECKS ||
	    CHECK_OF(row)->service_id.size == 0)
		return;
	i = instance_of(CHECK_OF(row)->service_id);
	catalog.is_changed[i - world.instances] = true;
	row = sharing_check_find(
	    &catalog.state, &world.scratch, slice_of_text(i->id));
	stored_note(i, row != NULL ? health_of(CHECK_OF(row)->status) : GONE);
}

static void
commit(uint8_t type, const void *request)
{
	struct state *s = &catalog.state;
	struct fsm_result result = { 0 };
	struct buf entry = { 0 };

	buf_put_u8(&entry, type);
	type_encode(fsm_kind_of(type).entry, request, &entry);
	if (fsm_apply(s, ++catalog.index, buf_slice(&entry), &result) !=
		ERR_OK ||
	    result.is_refused)
		broken("an entry is refused");
	for (size_t i = 0; i < s->change_count; i++) {
		row_follow(s->changes[i].old);
		row_follow(s->changes[i].new);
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

void
catalog_register(const struct instance *i)
{
	struct slice id = slice_of_text(i->id);
	struct node_service service = { .id = id, .service = SLICE("web") };
	struct check_type type = {
		.notes = arena_printf(&world.scratch, "%d", i->version),
		.deregister_critical_service_after =
		    duration_of(i->is_mortal ? REAP : 0),
	};
	struct shared_check check = { { .check_id = id }, &type };

	if (i->has_ttl) {
		type.ttl = duration_of(TTL);
	} else {
		type.http = SLICE("http://192.0.2.1/");
		type.interval = duration_of(INTERVAL);
		type.failures_before_critical = i->threshold;
		type.success_before_passing = i->threshold;
	}
	catalog.is_renewed[i - world.instances] = true;
	submit("register", (struct shared_entry){
			       .service = &service, .checks = { &check, 1 } });
}

void
catalog_deregister(const struct instance *i)
{
	submit(
	    "deregister", (struct shared_entry){ .id = slice_of_text(i->id) });
}

void
catalog_overwrite(const struct instance *i, const char *status)
{
	struct health_check check = { .node = SHARED_NODE,
		.check_id = slice_of_text(i->id),
		.service_id = slice_of_text(i->id),
		.status = slice_of_text(status) };

	commit(FSM_REGISTER, &(struct register_request){ .node = SHARED_NODE,
				 .skip_node_update = true,
				 .check = &check });
}

bool
catalog_report(const struct shared_report *report)
{
	struct shared_check checks[INSTANCES] = { 0 };

	if (report->round != catalog.round)
		return (false);
	for (size_t i = 0; i < report->checks.count; i++)
		checks[i].check = report->checks.items[i];
	submit("report", (struct shared_entry){
			     .checks = { checks, report->checks.count } });
	return (true);
}

bool
catalog_reap(const struct instance *i, uint64_t round)
{
	if (round != catalog.round)
		return (false);
	submit("reap", (struct shared_entry){ .id = slice_of_text(i->id) });
	return (true);
}

/* --- Batches. --- */

void
catalog_round_begin(void)
{
	catalog.round = world.leader != NOBODY ? (uint64_t)++world.rounds : 0;
	catalog.has_lost_server = false;
	buf_reset(&catalog.batch);
	for (size_t i = 0; i < INSTANCES; i++) {
		catalog.is_changed[i] = world.instances[i].stored != GONE;
		catalog.is_renewed[i] = false;
	}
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
		if (catalog.is_changed[i])
			return (true);
	return (catalog.round != catalog.told_round || catalog.has_lost_server);
}

bool
catalog_is_idle(void)
{
	return (catalog.round != 0 && catalog.batch.size == 0 && !has_news());
}

static void
batch_send(void)
{
	struct shared_instance items[INSTANCES];
	struct shared_batch batch = { .round = catalog.round,
		.has_lost_server = catalog.has_lost_server,
		.instances = { items, 0 } };

	for (size_t i = 0; i < INSTANCES; i++) {
		struct shared_instance *next = &items[batch.instances.count];

		if (!catalog.is_changed[i])
			continue;
		*next = sharing_instance_of(&catalog.state, &world.scratch,
		    slice_of_text(world.instances[i].id));
		next->is_renewed = catalog.is_renewed[i];
		catalog.is_changed[i] = catalog.is_renewed[i] = false;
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
	struct shared_batch batch = { 0 };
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
	catalog = (struct catalog){ 0 };
	state_init(&catalog.state);
	submit("begin", (struct shared_entry){ 0 });
	catalog_round_begin();
}

void
catalog_deinit(void)
{
	state_deinit(&catalog.state);
	buf_deinit(&catalog.batch);
}
