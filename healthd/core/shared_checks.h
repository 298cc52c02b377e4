/*
 * The checks of shared instances, as the leader runs them. They live in a
 * second struct local, so timers, thresholds, damping and the removal of
 * critical instances work as for the agent's own.
 *
 * The catalog is the truth here. Instances and their statuses come from it, and
 * only new results go back, one report at a time. Nothing is saved: a new
 * leader goes on from the catalog, and gives each TTL its full time.
 *
 * A run that fails without an answer of the instance may be the leader's own
 * fault. It counts only once another server has failed too. If no other server
 * gives an opinion for SHARED_DOUBT_MAX, the leader's result stands.
 *
 * Instances on different nodes may have the same ID. So all IDs here are keys
 * that catalogd has made of the node and the ID, and they are only compared.
 *
 * An instance is held critical if another service takes its address and port
 * (takeover.h). Removals wait while most heartbeats are missing (outage.h).
 *
 * Pure: callers pass in `now`, and carry out the effects of `local`.
 *
 * Source  docs/use/shared-services.md
 * Tests   tests/healthd/shared_checks_test.c, tests/sim/shared_sim.c
 */
#ifndef HEALTHD_SHARED_CHECKS_H
#define HEALTHD_SHARED_CHECKS_H

#include "common/model/shared_types.h"
#include "local.h"
#include "outage.h"
#include "takeover.h"

/* Set in the numbers of these runs, to tell them from those of own checks. */
#define SHARED_RUN_BIT	 (UINT64_C(1) << 62)
#define SHARED_DOUBT_MAX SECONDS(15)
/* The other servers are awaited for the check's timeout, and this time more. */
#define SHARED_OPINION_WAIT	SECONDS(4)
#define SHARED_REPORT_MAX	256
#define SHARED_REPORT_BYTES_MAX ((size_t)128 * 1024) /* of outputs */
#define SHARED_REPORT_PAUSE	MILLISECONDS(250)    /* after a failure */
/* A pulse that is late by this time again shows a stall. */
#define SHARED_PULSE SECONDS(1)
/* An earlier replica is removed when it has been critical for this time, unless
 * it has a DeregisterCriticalServiceAfter. */
#define SHARED_REPLICA_REAP SECONDS(72 * 3600)

struct shared_checks {
	struct local local;
	uint64_t
	    round; /* see SHARED_BATCH; 0 while this server does not lead */
	bool is_reporting;
	struct agenda_entry pause; /* is set after a report has failed */
	struct agenda_entry pulse; /* is set while this server leads */
	struct takeovers takeovers;
	struct outage outage;
};

/* How a run has ended at the leader. */
struct shared_result {
	struct slice check_id;
	uint64_t run;
	enum run_end end;
	enum check_status status;
	struct slice output;
	bool has_answer; /* the instance itself has sent the status */
};

void shared_checks_init(
    struct shared_checks *, const struct local_config *, uint64_t seed);
void shared_checks_deinit(struct shared_checks *);
/* Use the agent's settings for outputs and damping, but not its node. */
void shared_checks_configure(
    struct shared_checks *, const struct local_config *);

/* Take changes of the catalog. If the round is new, the caller must drop the
 * report that is under way. */
void shared_checks_take(
    struct shared_checks *, const struct shared_batch *, struct instant now);

/* Call this before local_due(). If the process has stood still, it could take
 * no heartbeats, so the running TTLs start again. */
void shared_checks_notice_stall(struct shared_checks *, struct instant now);
/* Look for taken ports and for an outage. Call this in each turn, before the
 * effects are carried out. */
void shared_checks_review(struct shared_checks *, struct instant now);
/* Fill in the request for an EFFECT_REAP, which asks for a removal or a hold.
 * Returns false if none is to be sent. Its texts are lent until the next change. */
bool shared_checks_removal(struct shared_checks *, struct slice service_id,
    struct instant now, struct shared_report *);

/* Returns the check that a heartbeat is for, or NULL if it is not run here. A
 * check with that ID and another CreateIndex belongs to another instance. */
struct local_check *shared_checks_find(
    const struct shared_checks *, const struct shared_update *);
/* Take a heartbeat for that check. The errors are those of local_update_ttl().
 */
enum err shared_checks_heartbeat(struct shared_checks *, struct local_check *,
    enum check_status, struct slice note, struct instant now, struct buf *why);

/* Take the result of a run. Returns true if it does not count yet: the caller
 * must ask the other servers, and pass on their opinion, or an empty one. */
[[nodiscard]] bool shared_checks_ran(
    struct shared_checks *, const struct shared_result *, struct instant now);
void shared_checks_confirm(struct shared_checks *, const struct shared_result *,
    const struct shared_opinion *, struct instant now);

/* Fill in the next report, in the arena. Returns false if none is due.
 * Otherwise the caller sends it, and passes it to shared_checks_reported(). */
bool shared_checks_report(
    struct shared_checks *, struct arena *, struct shared_report *);
void shared_checks_reported(struct shared_checks *,
    const struct shared_report *, bool is_ok, struct instant now);

#endif
