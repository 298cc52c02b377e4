/* The real core of the leader's healthd, with models of its edges, its prober
 * and the other servers; see shared_sim.h. */
#include <stdio.h>

#include "healthd/core/shared_checks.h"
#include "shared_sim.h"

#define MESSAGES_MAX 256

enum message_kind { RESULT, OPINION, REMOVAL, REPORT, SUCCESS, FAILURE };

/* Results and opinions arrive even if their run has been canceled. */
struct message {
	enum message_kind kind;
	int due;
	struct instance *instance; /* lent; NULL for reports and answers */
	uint64_t number;	   /* of a run, or else of a round */
	char id[ID_BYTES];	   /* the key of the check or instance */
};

static struct runner {
	struct shared_checks checks;
	struct shared_report report;
	struct arena report_arena;
	struct message messages[MESSAGES_MAX];
	size_t count;
} runner;

static struct instant
now(void)
{
	return ((struct instant){ duration_of(world.now).ns });
}

static struct message *
post(enum message_kind kind, struct instance *i, uint64_t number)
{
	if (runner.count == MESSAGES_MAX)
		broken("too many messages are under way");
	runner.messages[runner.count] =
	    (struct message){ kind, arrival_draw(), i, number };
	return (&runner.messages[runner.count++]);
}

static void
post_about(enum message_kind kind, struct instance *i, uint64_t number,
    struct slice id)
{
	snprintf(post(kind, i, number)->id, ID_BYTES, "%.*s", SLICE_ARGS(id));
}

/* --- Runs. --- */

static struct shared_result
failure_of(const struct message *m)
{
	return ((struct shared_result){ .check_id = slice_of_text(m->id),
	    .run = m->number,
	    .status = CHECK_CRITICAL,
	    .output = SLICE("failed") });
}

static void
result_deliver(const struct message *m)
{
	struct shared_result r = failure_of(m);
	const struct instance *i = m->instance;

	if (world.blind == NOBODY || world.blind != world.leader)
		r.has_answer = !i->is_dead || i->has_answer;
	if (r.has_answer && !i->is_dead) {
		r.status = CHECK_PASSING;
		r.output = SLICE("fine");
	}
	if (shared_checks_ran(&runner.checks, &r, now()))
		post_about(OPINION, m->instance, m->number, r.check_id);
}

/* One of the two other servers can always reach the instance. Their opinions
 * are missing for less than SHARED_DOUBT_MAX at a time. */
static void
opinion_deliver(const struct message *m)
{
	const struct shared_result own = failure_of(m);
	struct shared_opinion opinion = { .output = SLICE("fine") };
	struct instance *i = m->instance;

	if (world.now >= i->opinions_until && is_unlucky())
		i->opinions_until = world.now + 60 * SECOND;
	if (world.now >= i->opinions_until - 50 * SECOND)
		opinion.status =
		    i->is_dead ? SLICE("critical") : SLICE("passing");
	shared_checks_confirm(&runner.checks, &own, &opinion, now());
}

/* --- Reports. --- */

/* A report may fail before it is written, or after that. */
static void
report_deliver(const struct message *m)
{
	bool is_ok =
	    !is_unlucky() && catalog_report(&runner.report) && !is_unlucky();

	post(is_ok ? SUCCESS : FAILURE, NULL, m->number);
}

static void
deliver(const struct message *m)
{
	if (m->kind == RESULT)
		result_deliver(m);
	else if (m->kind == OPINION)
		opinion_deliver(m);
	else if (m->number != runner.checks.round)
		return;
	else if (m->kind == REMOVAL)
		(void)catalog_reap(slice_of_text(m->id), m->number);
	else if (m->kind == REPORT)
		report_deliver(m);
	else
		shared_checks_reported(
		    &runner.checks, &runner.report, m->kind == SUCCESS, now());
}

/* --- The turn. --- */

static struct instance *
instance_of_check(const struct local *l, struct slice id)
{
	struct slice service_id = local_check_find(l, id)->check.service_id;

	return (
	    instance_at(local_service_find(l, service_id)->service.address));
}

static void
effects_do(struct local *l)
{
	for (size_t n = 0; n < l->effect_count; n++) {
		const struct effect *e = &l->effects[n];
		struct slice id = buf_slice(&e->id);
		struct shared_report removal;

		if (e->kind == EFFECT_RUN)
			post_about(
			    RESULT, instance_of_check(l, id), e->run, id);
		else if (e->kind == EFFECT_REAP &&
			 shared_checks_removal(
			     &runner.checks, id, now(), &removal))
			post_about(REMOVAL, NULL, removal.round, id);
		else if (e->kind != EFFECT_REAP && e->kind != EFFECT_CANCEL)
			broken("a run hangs, or a file is touched");
	}
	local_effects_clear(l);
}

void
runner_tick(void)
{
	for (size_t n = 0; n < runner.count;) {
		struct message m = runner.messages[n];

		if (m.due > world.now) {
			n++;
			continue;
		}
		runner.messages[n] = runner.messages[--runner.count];
		deliver(&m);
	}
	(void)local_due(&runner.checks.local, now());
	shared_checks_review(&runner.checks, now());
	effects_do(&runner.checks.local);
	if (runner.checks.is_reporting)
		return;
	arena_reset(&runner.report_arena);
	if (shared_checks_report(
		&runner.checks, &runner.report_arena, &runner.report))
		post(REPORT, NULL, runner.report.round);
}

void
runner_take(const struct shared_batch *batch)
{
	shared_checks_take(&runner.checks, batch, now());
}

static struct local_check *
check_of(const struct instance *i)
{
	const struct shared_update update = catalog_resolve(i);

	return (shared_checks_find(&runner.checks, &update));
}

bool
runner_heartbeat(const struct instance *i)
{
	struct local_check *c = check_of(i);
	struct buf why = {};

	if (c == NULL)
		return (false);
	if (instance_of_check(&runner.checks.local, c->row.id) != i)
		broken("Health: a heartbeat reaches another replica");
	if (shared_checks_heartbeat(&runner.checks, c, CHECK_PASSING,
		SLICE("fine"), now(), &why) != ERR_OK)
		broken("a heartbeat is refused");
	return (true);
}

bool
runner_is_idle(void)
{
	return (!runner.checks.is_reporting &&
		runner.checks.local.pending_checks.count == 0);
}

size_t
runner_check_count(void)
{
	return (runner.checks.local.checks.count);
}

enum health
runner_health(const struct instance *i)
{
	const struct local_check *c = check_of(i);

	return (c != NULL ? health_of(c->check.status) : GONE);
}

void
runner_init(void)
{
	const struct local_config config = { .output_max = 4096,
		.update_interval = SECONDS(20),
		.hold_max = duration_of(HOLD_MAX) };

	runner = (struct runner){};
	shared_checks_init(&runner.checks, &config, (uint64_t)draw(1 << 30));
}

void
runner_deinit(void)
{
	shared_checks_deinit(&runner.checks);
	arena_deinit(&runner.report_arena);
}
