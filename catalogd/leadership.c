/*
 * Starts and stops the tasks of all features when this server gains or loses
 * leadership, and tells them of changed members and applied entries; see
 * leader/leader.h.
 *
 * Source  docs/consul/semantics.md 6; Consul's leader.go
 */
#include <assert.h>
#include <stdlib.h>

#include "catalogd.h"
#include "catalogd/acl/legacy.h"
#include "catalogd/acl/replication.h"
#include "catalogd/calls/sender.h"
#include "catalogd/cluster/server_compare.h"
#include "catalogd/connect/ca.h"
#include "catalogd/connect/replication.h"
#include "catalogd/core/catalog/safeguard.h"
#include "catalogd/core/catalog/session.h"
#include "catalogd/core/catalog/traffic_mark.h"
#include "catalogd/leader/autopilot_run.h"
#include "catalogd/leader/bootstrap.h"
#include "catalogd/sharing/sharing.h"
#include "common/log/log.h"
#include "common/metrics/condition.h"
#include "common/metrics/task.h"
#include "common/metrics/metrics.h"

#define LOG_NAME    "agent.server"
#define RECONCILE_S 60.0
#define ABSENCE_S   (INT64_C(7) * 24 * 3600) /* until a traffic mark expires */

/* --- Members. --- */

/* Let the traffic marks of instances that stay away expire. */
static void
traffic_marks_sweep(struct catalogd *c)
{
	struct traffic_mark_entry entry = { .op = SLICE("sweep") };
	struct traffic_mark *w = &entry.traffic_mark;
	struct arena arena = {};
	struct wall now;

	if (!server_compare_trusts_clock(c, &now))
		return;
	w->time = w->expires =
	    wire_time_of((struct wall){ .seconds = now.seconds });
	w->expires.seconds += ABSENCE_S;
	if (traffic_marks_need_sweep(c->state, &arena, w->time))
		propose(c, FSM_TRAFFIC_MARK | FSM_IGNORE_UNKNOWN,
		    &traffic_mark_entry_type, &entry, NULL, SLICE(""));
	arena_deinit(&arena);
}

/* Remove the limits that have expired. */
static void
on_limits(struct ev_loop *loop, ev_timer *w, int)
{
	struct safeguard_entry entry = { .op = SLICE("expire") };
	struct catalogd *c = w->data;
	struct wall now;
	struct row *row;

	if (!c->leader.is_leading || !safeguards_have_limits(c->state)) {
		ev_timer_stop(loop, w);
		return;
	}
	if (!server_compare_trusts_clock(c, &now))
		return;
	STATE_EACH(c->state, ORDER_SAFEGUARDS, SLICE(""), row) {
		entry.safeguard = *SAFEGUARD_OF(row);
		if (safeguard_is_expired(&entry.safeguard, now))
			propose(c, FSM_SAFEGUARD | FSM_IGNORE_UNKNOWN,
			    &safeguard_entry_type, &entry, NULL, SLICE(""));
	}
}

static void
reconcile(struct catalogd *c)
{
	peers_check(c);
	rounds_begin(c);
	traffic_marks_sweep(c);
	older_servers_review(c);
	sharing_review(c);
}

static void
on_reconcile(struct ev_loop *, ev_timer *w, int)
{
	reconcile(w->data);
}

/* Servers log a member's need once each time that it comes alive. */
static void
need_log(struct catalogd *c, const struct serf_member *m)
{
	const char *need = member_unmet_need(m);
	const struct member *old;

	if (need == NULL || !c->daemon->config->is_server)
		return;
	old = members_find(&c->leader.members, m->name);
	if (old == NULL || member_unmet_need(&old->serf) != need)
		log_warn(LOG_NAME,
		    "member needs features that only servers of a newer Consul "
		    "version provide",
		    "member=%.*s version=%.*s cause=\"%s\"",
		    SLICE_ARGS(m->name), SLICE_ARGS(member_version(m)), need);
}

void
leader_member(struct catalogd *c, const struct serf_member *serf)
{
	const char *datacenter = c->daemon->config->datacenter;
	struct member *m;

	need_log(c, serf);
	m = members_put(&c->leader.members, serf);
	rounds_want_full(&c->leader.rounds);
	if (!clones_judge(c, m) && member_is_server(&m->serf, datacenter)) {
		senders_invalidate(c);
		legacy_on_member(c, &m->serf);
		peers_address(c, &m->serf);
		bootstrap_check(c);
		peers_check(c);
		autopilot_wake(c);
		dropped_review(c);
		sharing_on_server(c, &m->serf);
	}
	if (c->leader.is_leading)
		clones_reconcile(c, m);
}

static void
on_members(void *arg, const struct answer *answer)
{
	struct catalogd *c = arg;
	struct members *all = &c->leader.members;

	if (answer->err != ERR_OK)
		return; /* gossipd died; the next one is asked again */
	all->is_complete = true;
	all->complete_since = instant_now();
}

/* A single server may gain leadership before gossipd is up. */
static void
announce(struct catalogd *c)
{
	struct leader *l = &c->leader;

	if (!l->is_leading || l->is_announced ||
	    !edge_is_up(c->daemon->edges[DAEMON_gossipd]))
		return;
	l->is_announced = true;
	event_new_leader(c);
}

void
leader_gossipd_up(struct catalogd *c)
{
	announce(c);
	acl_mode_announce(c);
	peers_announce_log(c);

	/* gossipd sends this answer after its first report of all members, so
	 * it marks the end of the list. */
	c->leader.members.is_complete = false;
	rounds_want_full(&c->leader.rounds);
	edge_ask(c->daemon->edges[DAEMON_gossipd], METHOD_Serf_Size,
	    &empty_type, &(struct empty){}, SECONDS(10), on_members, c);
}

/* --- Gaining and losing leadership. --- */

void
leader_replication_reset(struct catalogd *c)
{
	condition_clear(FAULT_PRIMARY_REPLACED);
	acl_replication_reset(c);
	connect_replication_reset(c);
}

void
leader_acls_reset(struct catalogd *c)
{
	acl_leader_stop(c);
	if (c->leader.is_leading && acl_mode(c) == ACL_MODE_ON)
		acl_leader_start(c);
	leader_replication_reset(c);
}

static void
leader_gained(struct catalogd *c)
{
	c->leader.is_leading = true;
	metrics_add(METRIC_raft_barrier, 1);
	metrics_add_since(METRIC_leader_barrier, c->raft.leads_since);
	log_consul_info(LOG_NAME, "cluster leadership acquired", "");
	c->leader.is_announced = false;
	announce(c);
	leader_acls_reset(c);
	leader_bootstrap_entries(c);
	autopilot_start(c);
	dropped_review(c);
	ca_reset(c);
	sessions_start(c);
	tombstones_start(c);
	ev_timer_start(c->daemon->loop, &c->leader.limits);
	enroll_upkeep_wake(c);
	deployments_review(c);
	floors_reset(c);
	sharing_runs_reset(c);
	ev_timer_again(c->daemon->loop, &c->leader.reconcile);
	reconcile(c);
	rounds_grace_reset(c);
}

static void
leader_lost(struct catalogd *c)
{
	c->leader.is_leading = false;
	log_consul_info(LOG_NAME, "cluster leadership lost", "");
	ev_timer_stop(c->daemon->loop, &c->leader.reconcile);
	rounds_stop(c);
	task_succeed(TASK_RECONCILE);
	condition_clear(FAULT_KEPT_OUT);
	leader_acls_reset(c);
	autopilot_stop(c);
	dropped_review(c);
	ca_reset(c);
	sessions_stop(c);
	deployments_review(c);
	tombstones_stop(c);
	floors_reset(c);
	sharing_runs_reset(c);
	rounds_grace_reset(c);
}

void
leader_update(struct catalogd *c)
{
	bool is_leading = role_can_write(c);

	if (is_leading && !c->leader.is_leading)
		leader_gained(c);
	else if (!is_leading && c->leader.is_leading)
		leader_lost(c);
}

void
leader_init(struct catalogd *c)
{
	struct leader *l = &c->leader;

	members_init(&l->members);
	missing_init(c);
	clones_init(c);
	dropped_init(c);
	inquiry_init(c);
	peers_init(c);
	reconcile_init(c);
	tree_init(&l->session_timers);
	ev_timer_init(&l->reconcile, on_reconcile, RECONCILE_S, RECONCILE_S);
	l->reconcile.data = c;
	ev_timer_init(&l->limits, on_limits, 1, 1);
	l->limits.data = c;
}

/* --- Applied entries. --- */

static bool
has_new_tombstone(const struct state *s)
{
	for (size_t i = 0; i < s->change_count; i++) {
		const struct row *row = s->changes[i].new;

		if (row != NULL && row->table == TABLE_TOMBSTONES)
			return (true);
	}
	return (false);
}

void
leader_changes(struct catalogd *c)
{
	const struct state *s = c->state;

	if (has_new_tombstone(s))
		tombstones_hint(c, s->index);
	if (!c->leader.is_leading)
		return;
	for (size_t i = 0; i < s->change_count; i++) {
		const struct row *old = s->changes[i].old;
		const struct row *new = s->changes[i].new;
		const struct row *either = old != NULL ? old : new;

		assert(either != NULL);
		rounds_note_row(c, either);
		deployments_note_row(c, either);
		floors_note_change(c, old, new);
		if (new != NULL && new->table == TABLE_SESSIONS)
			session_timer_reset(c, SESSION_OF(new));
		else if (new == NULL && old->table == TABLE_SESSIONS)
			session_timer_clear(c, SESSION_OF(old));
		else if (either->table == TABLE_ACL_TOKENS)
			acl_leader_wake(c);
		else if (new != NULL && new->table == TABLE_SAFEGUARDS)
			ev_timer_start(c->daemon->loop, &c->leader.limits);
		else if (new != NULL && new->table == TABLE_JOIN_TOKENS)
			enroll_upkeep_wake(c);
		else if (either->table == TABLE_MACHINES)
			enroll_machine_changed(c, old, new);
	}
	floors_follow(c);
	sharing_runs_follow(c);
}

void
leader_restored(struct catalogd *c)
{
	/* A snapshot does not say how old its tombstones are. */
	c->leader.step_count = 0;
	tombstones_hint(c, c->applied);
	if (!c->leader.is_leading)
		return;
	sessions_stop(c);
	sessions_start(c);
	ca_reset(c);
	ev_timer_start(c->daemon->loop, &c->leader.limits);
	enroll_upkeep_wake(c);
	deployments_review(c);
	floors_reset(c);
	sharing_runs_reset(c);
	leader_acls_reset(c);
	rounds_want_full(&c->leader.rounds);
	rounds_grace_reset(c);
}
