/*
 * A simulation of the checks of shared instances under seeded faults:
 * shared_sim [-s SEED] [-n SEEDS].
 *
 * The leader's runs (healthd/core/shared_checks.c) and the state machine are
 * the real ones. Raft is left out: there is one state, which takes no writes
 * during an election. The edges between the two daemons are models.
 *
 * Leaders change, healthd restarts, and servers fail with the heartbeats that
 * they carry. Batches, reports and opinions are late or lost, and one server at
 * a time cannot reach the instances. These die, recover and register again, and
 * an operator writes statuses into the catalog. Each ID is used by two machines,
 * which also deregister it while they have no instance. A tool registers the
 * same IDs at changing addresses. The properties are:
 *
 * Identity     a pair of node and ID never comes to mean another machine that
 *              has registered itself, and an instance never changes its pair
 * Health       a healthy instance never turns critical, and is never removed
 * Agreement    with no message under way, catalog and runner have one status
 * Detection    after the faults, a dead instance is soon critical, and then
 *              removed if it has asked for that
 * Recovery     after the faults, a living instance is soon passing
 * Silence      nothing is written while nothing changes
 *
 * The two cores have structs of the same names, so each has a file of its own.
 */
#ifndef TESTS_SHARED_SIM_H
#define TESTS_SHARED_SIM_H

#include "common/model/shared_types.h"

#define INSTANCES 8
#define SERVERS	  3
#define ID_BYTES  48
#define NOBODY	  (-1)

/* Times are in ticks. */
#define SECOND	  4
#define DELAY_MAX (2 * SECOND) /* of a message */
#define TTL	  (20 * SECOND)
#define HEARTBEAT (12 * SECOND) /* so a TTL outlasts no lost heartbeat */
#define INTERVAL  (5 * SECOND)
#define HOLD_MAX  (60 * SECOND)
#define REAP	  (60 * SECOND)

enum health { GONE, GOOD, BAD };

/* It has one check, with the same ID. */
struct instance {
	char id[2]; /* as it registers it */
	char address[ID_BYTES];
	bool has_ttl;
	bool is_beating; /* a heartbeat waits until the runner has the check */
	bool is_mortal;	 /* it has DeregisterCriticalServiceAfter */
	int threshold;	 /* of failures and of successes */
	int version;	 /* of its definition */
	bool is_dead;
	bool has_answer;    /* while it is dead, it answers with an error */
	int excused_until;  /* it may turn critical before this time */
	int opinions_until; /* no opinion is lost before this time */
	enum health stored; /* in the catalog */
};

struct world {
	uint64_t seed, random;
	int now;
	int fault_percent;
	int leader;	/* or NOBODY */
	int blind;	/* the server that reaches no instance, or NOBODY */
	int deaf_until; /* heartbeats go to a failed server until then */
	int calm_until; /* no further server fails before this time */
	struct instance instances[INSTANCES];
	int writes, falls, rounds, misses;
	struct arena scratch; /* lasts for a tick */
};

extern struct world world;

/* --- shared_sim.c --- */

int draw(int below);
bool is_unlucky(void);
/* Returns the time at which a message arrives that is sent now. */
int arrival_draw(void);
struct duration duration_of(int ticks);
struct instance *instance_at(struct slice address);
enum health health_of(struct slice status);
[[noreturn]] void broken(const char *property);
/* Note what the catalog has of an instance after a write. */
void stored_note(struct instance *, enum health);

/* --- shared_catalog.c: the state, and the leader's catalogd. --- */

void catalog_init(void);
void catalog_deinit(void);
void catalog_tick(void);
/* Begin a round, or end it if there is no leader. */
void catalog_round_begin(void);
void catalog_server_lost(void);
void catalog_register(const struct instance *);
void catalog_deregister(const struct instance *);
/* Let a tool register the ID of an instance at an address of no machine. */
void catalog_tool_register(const struct instance *);
void catalog_overwrite(const struct instance *, const char *status);
/* These return false if the round is over. */
bool catalog_report(const struct shared_report *);
bool catalog_reap(struct slice key, uint64_t round);
/* Returns the key and CreateIndex with which a heartbeat of the instance goes to
 * the runner. The key is empty if the ID is unknown to its machine. */
struct shared_update catalog_resolve(const struct instance *);
/* Returns whether the runner has been told all. */
bool catalog_is_idle(void);

/* --- shared_runner.c: the leader's healthd. --- */

void runner_init(void);
void runner_deinit(void);
void runner_tick(void);
void runner_take(const struct shared_batch *);
/* Returns false if the runner does not have the check yet. */
bool runner_heartbeat(const struct instance *);
/* Returns whether all results have been reported. */
bool runner_is_idle(void);
size_t runner_check_count(void);
enum health runner_health(const struct instance *);

#endif
