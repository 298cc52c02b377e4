/* The faults and the checks of the simulation of shared instances; see
 * shared_sim.h. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/log/log.h"
#include "shared_sim.h"

#define EPISODES 3
/* How long the effects of a death or of an operator's write may last. */
#define EXCUSE (2 * TTL)
/* A failed server may give each TTL its full time once more. */
#define DETECTION_MAX (TTL + 4 * DELAY_MAX)
#define RECOVERY_MAX  (DETECTION_MAX + HOLD_MAX + TTL)
#define REMOVAL_MAX   (DETECTION_MAX + REAP + 35 * SECOND)
#define SILENCE_AFTER (RECOVERY_MAX + 45 * SECOND) /* outputs are late */

struct world world;

/* SplitMix64. */
int
draw(int below)
{
	uint64_t z = world.random += UINT64_C(0x9e3779b97f4a7c15);

	z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
	z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
	return ((int)((z ^ (z >> 31)) % (uint64_t)below));
}

bool
is_unlucky(void)
{
	return (draw(100) < world.fault_percent);
}

int
arrival_draw(void)
{
	return (world.now + draw(is_unlucky() ? DELAY_MAX : 2));
}

struct duration
duration_of(int ticks)
{
	return (MILLISECONDS((int64_t)ticks * 1000 / SECOND));
}

struct instance *
instance_at(struct slice address)
{
	return (&world.instances[address.data[address.size - 1] - '1']);
}

enum health
health_of(struct slice status)
{
	return (slice_is(status, "critical") ? BAD : GOOD);
}

/* --- The checks. --- */

void
broken(const char *property)
{
	printf("not ok - shared seed %" PRIu64 " at %d s: %s\n", world.seed,
	    world.now / SECOND, property);
	fflush(stdout);
	_exit(1);
}

/* A new check begins as critical, which is no fall. */
void
stored_note(struct instance *i, enum health health)
{
	bool is_fall = i->stored == GOOD && health == BAD;

	if ((is_fall || (i->stored != GONE && health == GONE)) && !i->is_dead &&
	    world.now >= i->excused_until)
		broken("Health: a healthy instance is taken out");
	world.falls += is_fall;
	i->stored = health;
}

static void
agreement_check(void)
{
	size_t count = 0;

	if (!catalog_is_idle() || !runner_is_idle())
		return;
	for (size_t n = 0; n < INSTANCES; n++) {
		if (runner_health(&world.instances[n]) !=
		    world.instances[n].stored)
			broken("Agreement: the catalog has another status");
		count += world.instances[n].stored != GONE;
	}
	if (runner_check_count() != count)
		broken("Agreement: the runner keeps a check that is gone");
}

/* `calm` is the time since the last fault. */
static void
progress_check(const struct instance *i, int calm)
{
	if (i->is_dead && calm >= DETECTION_MAX && i->stored == GOOD)
		broken("Detection: a dead instance stays in traffic");
	if (i->is_dead && i->is_mortal && calm >= REMOVAL_MAX &&
	    i->stored != GONE)
		broken("Detection: a dead instance is not removed");
	if (!i->is_dead && calm >= RECOVERY_MAX && i->stored != GOOD)
		broken("Recovery: a living instance stays out of traffic");
}

/* --- Time. --- */

/* An application registers again when it finds that it is gone. */
static void
instance_tick(struct instance *i, int phase)
{
	if (world.leader == NOBODY)
		return;
	if (!i->is_dead && (world.now + phase) % HEARTBEAT == 0 &&
	    world.now > world.deaf_until) {
		if (i->stored == GONE)
			catalog_register(i);
		else
			i->is_beating = i->has_ttl;
	}
	if (i->is_beating && (i->stored == GONE || runner_heartbeat(i)))
		i->is_beating = false;
}

static void
tick(void)
{
	world.now++;
	for (int n = 0; n < INSTANCES; n++)
		instance_tick(&world.instances[n], 7 * n);
	if (world.now == world.deaf_until)
		catalog_server_lost();
	if (draw(2) == 0)
		catalog_tick();
	runner_tick();
	catalog_tick();
	agreement_check();
	arena_reset(&world.scratch);
}

/* --- Faults. --- */

static void
healthd_restart(void)
{
	runner_deinit();
	runner_init();
	catalog_round_begin();
}

/* The former leader's healthd goes on until it hears of the next round. */
static void
leader_set(int leader)
{
	world.leader = leader;
	if (leader != NOBODY && draw(SERVERS) != 0)
		healthd_restart();
	else
		catalog_round_begin();
}

static void
server_faults_tick(void)
{
	if (world.leader == NOBODY && draw(3 * SECOND) == 0)
		leader_set(draw(SERVERS));
	else if (draw(90 * SECOND) == 0)
		leader_set(NOBODY);
	else if (draw(120 * SECOND) == 0)
		healthd_restart();
	if (draw(30 * SECOND) == 0)
		world.blind = draw(SERVERS + 1) - 1;
	if (world.now >= world.calm_until && draw(20 * SECOND) == 0) {
		world.deaf_until = world.now + 1 + draw(DELAY_MAX);
		world.calm_until = world.now + 2 * TTL;
	}
}

static void
operator_act(struct instance *i)
{
	i->excused_until = world.now + EXCUSE;
	if (draw(4) == 0)
		catalog_deregister(i);
	else
		catalog_overwrite(i, draw(2) == 0 ? "passing" : "critical");
}

/* The first half of the instances never dies, and is left alone. */
static void
instance_faults_tick(void)
{
	struct instance *any = &world.instances[draw(INSTANCES)];
	struct instance *frail =
	    &world.instances[INSTANCES / 2 + draw(INSTANCES / 2)];

	if (draw(10 * SECOND) == 0) {
		frail->is_dead = !frail->is_dead;
		frail->has_answer = draw(2) == 0;
		frail->excused_until = world.now + EXCUSE;
	}
	if (world.leader == NOBODY)
		return;
	if (!any->is_dead && draw(3 * SECOND) == 0) {
		any->version += draw(4) == 0;
		catalog_register(any);
	}
	if (frail->stored != GONE && draw(8 * SECOND) == 0)
		operator_act(frail);
	/* A start that fails deregisters at its exit. */
	if (frail->stored == GONE && draw(SECOND) == 0)
		catalog_deregister(frail);
	if (draw(10 * SECOND) == 0)
		catalog_tool_register(any);
}

/* Stop the faults. A server that reaches no instance stays so. */
static void
heal(void)
{
	int writes = 0;

	world.fault_percent = 0;
	if (world.leader == NOBODY)
		leader_set(draw(SERVERS));
	for (size_t n = 0; n < INSTANCES; n++)
		world.instances[n].opinions_until = 0;
	for (int calm = 0; calm < SILENCE_AFTER + 3 * TTL; calm++) {
		tick();
		for (size_t n = 0; n < INSTANCES; n++)
			progress_check(&world.instances[n], calm);
		if (calm <= SILENCE_AFTER)
			writes = world.writes;
		else if (world.writes != writes)
			broken("Silence: a quiet cluster writes");
	}
	if (!catalog_is_idle() || !runner_is_idle())
		broken("Agreement: messages do not end");
}

static void
time_pass(int ticks)
{
	for (int i = 0; i < ticks; i++)
		tick();
}

static void
instances_init(void)
{
	for (int n = 0; n < INSTANCES; n++) {
		struct instance *i = &world.instances[n];

		i->id[0] = (char)('a' + n % (INSTANCES / 2));
		snprintf(i->address, sizeof(i->address), "192.0.2.%d", n + 1);
		i->has_ttl = n % 2 == 0;
		i->is_mortal = draw(2) == 0;
		i->threshold = i->has_ttl ? 0 : draw(3);
	}
}

static void
run_seed(uint64_t seed)
{
	world = (struct world){ .seed = seed, .random = seed, .blind = NOBODY };
	instances_init();
	catalog_init();
	runner_init();
	time_pass(2 * TTL);
	for (int episode = 0; episode < EPISODES; episode++) {
		world.fault_percent = 1 + draw(30);
		for (int i = 0; i < 300 * SECOND; i++) {
			server_faults_tick();
			instance_faults_tick();
			tick();
		}
		heal();
	}
	printf("ok - shared seed %" PRIu64
	       ": %d rounds, %d writes, %d falls, %d misses\n",
	    seed, world.rounds, world.writes, world.falls, world.misses);
	runner_deinit();
	catalog_deinit();
	arena_deinit(&world.scratch);
}

/* An assertion of a core has failed: print the seed. */
static void
on_abort(int)
{
	broken("an assertion has failed");
}

int
main(int argc, char **argv)
{
	uint64_t seed = 1, seeds = 20;
	int option;

	while ((option = getopt(argc, argv, "s:n:")) != -1) {
		if (option == 's')
			seed = strtoull(optarg, NULL, 10);
		else if (option == 'n')
			seeds = strtoull(optarg, NULL, 10);
		else
			return (64);
	}
	log_set_level(LOG_LEVEL_NONE);
	signal(SIGABRT, on_abort);
	printf("1..%" PRIu64 "\n", seeds);
	for (uint64_t i = 0; i < seeds; i++)
		run_seed(seed + i);
	return (0);
}
