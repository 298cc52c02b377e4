/*
 * A leader lets another server lead: when it is asked to, when it was removed,
 * and while it is unfit.
 *
 * A follower that gets TimeoutNow wins every vote at once, whatever the lease
 * says. So the leader first withdraws its lease, and goes on working until no
 * reader trusts that any more. Then it refuses proposals, and offers the lead
 * to one follower after the other: an unfit one ignores the offer. It leads
 * until an heir asks for its vote, so a handover that finds none causes no
 * election.
 *
 * Source  dissertation 3.10, 4.2.2
 * Tests   tests/raftd/script_test.c, tests/sim/raft_sim.c
 */
#include <assert.h>

#include "core.h"

#define LOOK_AGAIN MILLISECONDS(2) /* for a follower with the whole log */
#define OFFER_AGAIN                                               \
	MILLISECONDS(200) /* an heir needs an fsync and a message \
			   */
#define OFFERS_FOR SECONDS(2)

static void
trust_extend(struct raft *raft, struct instant until)
{
	if (instant_before(raft->trusted_until, until))
		raft->trusted_until = until;
}

/* Readers stop trusting a lease within gone_wait after its withdrawal, as in
 * election_leader_gone(). */
static void
begin(struct step *s)
{
	struct raft *raft = s->raft;

	trust_extend(raft, instant_add(s->now, raft->options.gone_wait));
	raft->handover = (struct handover){
		.stage = HANDOVER_WAITING,
		.at = raft->trusted_until,
		.limit = instant_add(raft->trusted_until, OFFERS_FOR),
	};
}

static void
stage_set(struct step *s, unsigned stage)
{
	s->fx->has_changed |= stage != s->raft->handover.stage;
	s->raft->handover.stage = stage;
}

static void
end(struct step *s)
{
	stage_set(s, HANDOVER_NONE);
	s->raft->handover = (struct handover){ 0 };
}

void
handover_begin(struct step *s, const struct raft_name *heir)
{
	struct raft *raft = s->raft;

	assert(raft->role == ROLE_LEADER);
	if (raft->progress_count == 0)
		return;
	if (raft->handover.stage == HANDOVER_NONE)
		begin(s);
	raft->handover.is_asked = true;
	raft->handover.heir = *heir;
}

void
handover_consider(struct step *s)
{
	const struct raft *raft = s->raft;

	if (raft->fitness == FITNESS_UNFIT && raft_is_ready(raft) &&
	    raft->handover.stage == HANDOVER_NONE && !raft_is_sole_voter(raft))
		begin(s);
}

void
handover_fitness(struct step *s, enum fitness fitness)
{
	struct raft *raft = s->raft;
	bool is_leader = raft->role == ROLE_LEADER;

	/* A slow state machine may not hear that the lease is withdrawn. */
	if (is_leader && fitness == FITNESS_SLOW && !raft_is_sole_voter(raft))
		trust_extend(raft, raft_lease(raft));
	raft->fitness = fitness;
	if (!is_leader && fitness != FITNESS_UNFIT)
		election_fit_again(s);
	if (is_leader && fitness == FITNESS_FIT && !raft->handover.is_asked)
		end(s);
}

/* May this follower lead, and is it connected? */
static bool
is_eligible(const struct raft *raft, const struct progress *one)
{
	const struct raft_name *wanted = &raft->handover.heir;

	return (one->is_voter && one->trusted.ns != 0 &&
		(!raft_name_is_set(wanted) || raft_name_is(wanted, &one->id)));
}

static bool
has_eligible(const struct raft *raft)
{
	for (size_t i = 0; i < raft->progress_count; i++)
		if (is_eligible(raft, &raft->progress[i]))
			return (true);
	return (false);
}

/* Offer the lead to the next follower that has the whole log. Returns false if
 * there is none. */
static bool
offer(struct step *s)
{
	struct raft *raft = s->raft;

	/* The fate of an entry that is not committed would be unknown. */
	if (raft->commit_index < raft->trail.last_index ||
	    raft->installing.is_running)
		return (false);
	for (size_t i = 0; i < raft->progress_count; i++) {
		const struct progress *one =
		    &raft->progress[raft->handover.next++ %
				    raft->progress_count];

		if (!is_eligible(raft, one) ||
		    one->match_index < raft->trail.last_index)
			continue;
		(void)effects_message(
		    s->fx, MESSAGE_TIMEOUT_NOW, &one->address, raft->term);
		/* The offer may be on its way for long. */
		raft->lease_after =
		    instant_add(s->now, raft->options.reply_timeout);
		return (true);
	}
	return (false);
}

void
handover_tick(struct step *s)
{
	struct raft *raft = s->raft;
	struct handover *h = &raft->handover;
	bool is_in_time =
	    instant_before(s->now, h->limit) && has_eligible(raft);
	bool is_offered;

	assert(raft->role == ROLE_LEADER);
	if (h->stage == HANDOVER_NONE || instant_before(s->now, h->at))
		return;
	is_offered = is_in_time && offer(s);
	/* No heir asks a removed leader for its vote. */
	if (replication_is_removed(raft) && (is_offered || !is_in_time)) {
		step_become_follower(s, raft->term);
	} else if (is_in_time) {
		stage_set(s, HANDOVER_OFFERING);
		h->at =
		    instant_add(s->now, is_offered ? OFFER_AGAIN : LOOK_AGAIN);
	} else
		end(s);
}
