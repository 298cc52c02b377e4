/*
 * Registers the members of the gossip pool in the catalog: each has a node with
 * the check serfHealth, and each server also has the service `consul`. The
 * check is critical if the member has failed, or says that a daemon is missing.
 * It stays passing while an agent that restarts is awaited.
 *
 * Source  docs/consul/semantics.md 6; Consul's leader.go, handleAliveMember and
 *         others
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/catalogd.h"
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/node.h"
#include "catalogd/core/catalog/service.h"
#include "catalogd/core/store/index.h"
#include "catalogd/core/sharing/shared_rows.h"
#include "common/archive/convert.h"
#include "common/base/xmalloc.h"
#include "common/config/today.h"
#include "common/log/log.h"
#include "common/metrics/task.h"
#include "common/metrics/metrics.h"
#include "common/model/errors.h"
#include "common/model/restart.h"

#define LOG_NAME	"agent.server"
#define SERF_CHECK_NAME SLICE("Serf Health Status")
#define OUTPUT_ALIVE	SLICE("Agent alive and reachable")
#define OUTPUT_FAILED	SLICE(MEMBER_UNREACHABLE)
#define OUTPUT_RESTARTS "Agent restarts, and is awaited until "
#define GRACE_S		UINT64_C(900) /* after a restore, for nodes to join */
#define RETRY_S		10.0 /* from a failed write to the next round */

/* --- Writes. --- */

/* Only a whole round shows that a failure is over, since other members'
 * writes succeed meanwhile. */
void
reconcile_review(const struct leader *l)
{
	if (l->open_count == 0 && !l->has_failed &&
	    l->rounds.phase == ROUND_NONE)
		task_succeed(TASK_RECONCILE);
}

static void
round_hurry(struct catalogd *c)
{
	ev_timer *timer = &c->leader.reconcile;
	struct ev_loop *loop = c->daemon->loop;

	if (ev_timer_remaining(loop, timer) <= RETRY_S)
		return;
	ev_timer_stop(loop, timer);
	ev_timer_set(timer, RETRY_S, timer->repeat);
	ev_timer_start(loop, timer);
}

/* The error may name nodes, which only the log may do. */
static void
on_write(struct catalogd *c, struct slice name, const struct buf *why)
{
	c->leader.open_count--;
	rounds_want_full(&c->leader.rounds);
	if (why == NULL) {
		reconcile_review(&c->leader);
		return;
	}
	log_consul_error(LOG_NAME, "failed to reconcile member",
	    "member=%.*s error=\"%.*s\"", SLICE_ARGS(name),
	    SLICE_ARGS(buf_slice(why)));
	if (!c->leader.is_leading)
		return;
	c->leader.has_failed = true;
	task_fail(TASK_RECONCILE,
	    "a Raft write failed; see the server's log for the error");
	round_hurry(c);
}

static bool
shares_id(struct catalogd *c, const struct member *m)
{
	struct slice id = member_tag(&m->serf, "id");
	const struct member *one = NULL;

	while ((one = members_with_id(&c->leader.members, id, one)) != NULL)
		if (one != m)
			return (true);
	return (false);
}

/* Reconcile a member again if it has returned or gone while its write was under
 * way. That change was compared with the catalog before the write, and so it
 * seemed to need none. A possible clone is left to a round, which judges it. */
static void
write_end(struct catalogd *c, struct slice name, const struct buf *why,
    bool was_alive)
{
	struct member *m = members_find(&c->leader.members, name);

	on_write(c, name, why);
	if (why != NULL || !c->leader.is_leading || m == NULL ||
	    (m->serf.status == MEMBER_ALIVE) == was_alive)
		return;
	if (shares_id(c, m))
		round_hurry(c);
	else
		reconcile_member(c, &m->serf);
}

static void
on_alive_write(struct catalogd *c, struct slice name, const struct buf *why)
{
	write_end(c, name, why, true);
}

static void
on_gone_write(struct catalogd *c, struct slice name, const struct buf *why)
{
	write_end(c, name, why, false);
}

/* `done` is on_write(), or calls it. */
static void
register_propose(
    struct catalogd *c, const struct register_request *r, propose_fn *done)
{
	c->leader.open_count++;
	propose(c, FSM_REGISTER, &register_request_type, r, done, r->node);
}

uint64_t
reconcile_grace_left(const struct catalogd *c)
{
	uint64_t left = index_of(c->state, INDEX_RESTORE_TIME) + GRACE_S -
			(uint64_t)wall_now().seconds;

	return (left <= 2 * GRACE_S ? left : 0); /* clocks may differ */
}

/* --- Agents that restart; see common/model/restart.h. --- */

/* The end of the grace is in the output of serfHealth, where the next leader
 * finds it, even if that one has never heard of the member. */
static struct slice
restart_output(struct arena *arena, struct duration grace)
{
	struct wall end = wall_now();
	struct buf text = {};

	end.seconds += (grace.ns + SECONDS(1).ns - 1) / SECONDS(1).ns;
	buf_put_text(&text, OUTPUT_RESTARTS);
	wall_print(end, 0, &text);
	return (arena_take(arena, &text));
}

enum restart { RESTART_NONE, RESTART_AWAITED, RESTART_OVERDUE };

/* Times of RFC 3339 sort as texts. An end that is too far ahead was written
 * under a wrong clock. */
static enum restart
restart_of(struct catalogd *c, struct slice name)
{
	struct arena *arena = &c->scratch;
	struct row *row = check_find(c->state, arena, name, SERF_CHECK_ID);
	struct slice output = row == NULL ? SLICE("") : CHECK_OF(row)->output;
	struct duration far = { 2 * RESTART_GRACE_MAX.ns };

	if (!slice_starts_with(output, SLICE(OUTPUT_RESTARTS)))
		return (RESTART_NONE);
	if (slice_compare(output, restart_output(arena, SECONDS(0))) < 0 ||
	    slice_compare(output, restart_output(arena, far)) > 0)
		return (RESTART_OVERDUE);
	return (RESTART_AWAITED);
}

/* Look at this node each second, until its restart is over. */
static void
restarts_watch(struct catalogd *c, struct slice name)
{
	struct link *link;

	if (tree_find(&c->leader.restarting, name) != NULL)
		return;
	link = xcalloc(1, sizeof(*link) + name.size);
	link->key = slice(memcpy(link + 1, name.data, name.size), name.size);
	tree_put(&c->leader.restarting, link);
	rounds_want_full(&c->leader.rounds);
	if (!ev_is_active(&c->leader.restarts))
		ev_timer_again(c->daemon->loop, &c->leader.restarts);
}

/* --- Live members. --- */

static struct pair
meta_pair(const char *key, struct slice value)
{
	return ((struct pair){ slice_of_text(key), value });
}

static struct node_service *
server_service(const struct config *config, struct arena *arena,
    const struct serf_member *m)
{
	struct node_service *s = arena_alloc(arena, sizeof(*s));
	struct pair *meta = arena_array(arena, 6, sizeof(*meta));
	struct weights *weights = arena_alloc(arena, sizeof(*weights));

	weights->passing = weights->warning = 1;
	meta[0] = meta_pair("non_voter",
	    slice_is(member_tag(m, "nonvoter"), "1") ? SLICE("true")
						     : SLICE("false"));
	meta[1] = meta_pair("raft_version", member_tag(m, "raft_vsn"));
	meta[2] = meta_pair("serf_protocol_current",
	    arena_printf(arena, "%ju", (uintmax_t)m->protocol_cur));
	meta[3] = meta_pair("serf_protocol_max",
	    arena_printf(arena, "%ju", (uintmax_t)m->protocol_max));
	meta[4] = meta_pair("serf_protocol_min",
	    arena_printf(arena, "%ju", (uintmax_t)m->protocol_min));
	meta[5] = meta_pair("version", member_version(m));
	if (today(config, TODAY_version) && member_release(m).size > 0)
		meta[5].value = SLICE(TODAY_VERSION);
	s->id = s->service = SERVICE_CONSUL;
	s->port = member_port(m);
	s->weights = weights;
	s->meta = (struct pair_list){ meta, 6 };
	return (s);
}

static bool
has_service(struct catalogd *c, const struct serf_member *m,
    const struct node_service *service)
{
	struct row *row;

	if (service == NULL)
		return (true);
	row = service_find(c->state, &c->scratch, m->name, service->id);
	return (
	    row != NULL && pairs_same(&service->meta, &SERVICE_OF(row)->meta));
}

/* The output of a critical check counts, because it names the cause. So does
 * that of a restart, which must not outlast the restart. */
static bool
has_check(struct catalogd *c, const struct health_check *check)
{
	struct row *row =
	    check_find(c->state, &c->scratch, check->node, SERF_CHECK_ID);

	return (row != NULL &&
		slice_equal(CHECK_OF(row)->status, check->status) &&
		((slice_equal(check->status, PASSING) &&
		     restart_of(c, check->node) == RESTART_NONE) ||
		    slice_equal(CHECK_OF(row)->output, check->output)));
}

static struct health_check *
serf_check(struct arena *arena, const struct serf_member *m,
    struct slice status, struct slice output)
{
	struct health_check *check = arena_alloc(arena, sizeof(*check));

	check->node = m->name;
	check->check_id = SERF_CHECK_ID;
	check->name = SERF_CHECK_NAME;
	check->status = status;
	check->output = output;
	return (check);
}

/* Returns the daemons in the member's tag `missing`, as "healthd and raftd".
 * Our own tag lags behind: we could not lead without catalogd and raftd. */
static struct slice
missing_names(struct catalogd *c, const struct serf_member *m)
{
	const char *tag = arena_text(&c->scratch, member_tag(m, "missing"));
	bool is_self = slice_is(m->name, c->daemon->config->node_name);
	struct slice names = SLICE("");

	for (enum daemon_id id = 0; id < DAEMON_COUNT; id++)
		if (strstr(tag, daemon_name(id)) != NULL &&
		    (!is_self || id == DAEMON_healthd))
			names = arena_printf(&c->scratch, "%.*s%s%s",
			    SLICE_ARGS(names), names.size > 0 ? " and " : "",
			    daemon_name(id));
	return (names);
}

static struct health_check *
live_check(
    struct arena *arena, const struct serf_member *m, struct slice missing)
{
	if (missing.size == 0)
		return (serf_check(arena, m, PASSING, OUTPUT_ALIVE));
	return (serf_check(arena, m, CRITICAL,
	    arena_printf(arena,
		AGENT_LACKS_DAEMON
		"%.*s, so the results of its checks do not reach the catalog. "
		"Run the command `status` on that node, and start what is "
		"missing",
		SLICE_ARGS(missing))));
}

/* Write serfHealth for the node with the name of this member. */
static void
check_propose(struct catalogd *c, const struct serf_member *m,
    struct slice status, struct slice output, propose_fn *done)
{
	struct register_request r = {
		.datacenter = slice_of_text(c->daemon->config->datacenter),
		.node = m->name,
		.id = member_tag(m, "id"),
		.address = m->addr,
		.skip_node_update = true, /* keep the address and metadata */
		.check = serf_check(&c->scratch, m, status, output),
	};

	register_propose(c, &r, done);
}

static bool
has_live_member(struct catalogd *c, struct slice id)
{
	const struct member *m = NULL;

	while ((m = members_with_id(&c->leader.members, id, m)) != NULL)
		if (m->serf.status == MEMBER_ALIVE)
			return (true);
	return (false);
}

/*
 * Does the name of this member belong to a node that is gone? This happens
 * after a snapshot of another cluster with the same names was restored, or if
 * the member lost its data directory. Consul keeps the old node forever, and
 * refuses all registrations of the member.
 */
static bool
is_outdated(
    struct catalogd *c, const struct node *node, const struct serf_member *m)
{
	struct slice id = member_tag(m, "id");

	return (node->id.size > 0 && id.size > 0 &&
		!slice_equal_fold(node->id, id) &&
		(members_settled(&c->leader.members) ||
		    reconcile_grace_left(c) > 0 ||
		    restart_of(c, m->name) != RESTART_NONE) &&
		!has_live_member(c, node->id));
}

static void
member_alive(struct catalogd *c, const struct serf_member *m)
{
	struct arena *arena = &c->scratch;
	struct row *row = node_find(c->state, arena, m->name);
	const struct node *node = row == NULL ? NULL : NODE_OF(row);
	struct slice missing = missing_names(c, m);
	struct register_request r = {
		.datacenter = slice_of_text(c->daemon->config->datacenter),
		.node = m->name,
		.id = member_tag(m, "id"),
		.address = m->addr,
		.check = live_check(arena, m, missing),
	};
	bool is_replaced = node != NULL && is_outdated(c, node, m);

	if (slice_is(member_tag(m, "role"), "consul") && !member_is_newer(m))
		r.service = server_service(c->daemon->config, arena, m);
	if (node != NULL && !is_replaced &&
	    slice_equal(node->address, m->addr) &&
	    has_service(c, m, r.service) && has_check(c, r.check))
		return;
	if (missing.size > 0)
		log_warn(LOG_NAME,
		    "one of the member's daemons is not running, marking "
		    "health critical",
		    "member=%.*s missing=\"%.*s\"", SLICE_ARGS(m->name),
		    SLICE_ARGS(missing));
	else
		log_consul_info(LOG_NAME, "member joined, marking health alive",
		    "member=%.*s", SLICE_ARGS(m->name));
	if (is_replaced) {
		log_warn(LOG_NAME,
		    "replacing the catalog node that has this member's name, "
		    "because no live member has the old node ID",
		    "member=%.*s old_id=%.*s id=%.*s", SLICE_ARGS(m->name),
		    SLICE_ARGS(node->id), SLICE_ARGS(r.id));
		/* Only the name of an unhealthy node may get another id. */
		check_propose(c, m, CRITICAL, OUTPUT_FAILED, on_write);
	} else if (node != NULL) {
		r.tagged_addresses = node->tagged_addresses;
		r.node_meta = node->meta;
	}
	/* The agent's own registration may be in the log, but not applied. */
	r.skip_node_update =
	    node == NULL || (slice_equal(node->address, m->addr) &&
				slice_equal_fold(node->id, r.id));
	register_propose(c, &r, on_alive_write);
}

/* --- Failed members: serfHealth becomes critical. --- */

static bool
is_failure_news(struct catalogd *c, const struct serf_member *m)
{
	struct row *row = node_find(c->state, &c->scratch, m->name);

	return (row != NULL &&
		(!slice_equal(NODE_OF(row)->address, m->addr) ||
		    !has_check(c,
			serf_check(&c->scratch, m, CRITICAL, OUTPUT_FAILED))));
}

static bool member_restarts(struct catalogd *, const struct serf_member *);

/* An inquiry may date from an earlier leadership. The member may have returned
 * since, and have ended for a restart. */
void
reconcile_failure(struct catalogd *c, const struct serf_member *m)
{
	arena_reset(&c->scratch);
	if (member_restarts(c, m) || !is_failure_news(c, m))
		return;
	log_consul_info(LOG_NAME, "member failed, marking health critical",
	    "member=%.*s", SLICE_ARGS(m->name));
	check_propose(c, m, CRITICAL, OUTPUT_FAILED, on_gone_write);
}

/* A single voter has nobody to ask. */
static void
member_failed(struct catalogd *c, const struct serf_member *m)
{
	if (c->raft.state.peers.count < 2) {
		reconcile_failure(c, m);
	} else if (is_failure_news(c, m)) {
		inquiry_accuse(c, m->name);
		rounds_want_full(&c->leader.rounds);
	}
}

/* Fail a healthy client that is no member, unless it restarts as planned. */
static void
node_absent(struct catalogd *c, const struct node *node)
{
	struct pair id = { SLICE("id"), node->id };
	const struct serf_member m = {
		.name = node->node, .addr = node->address, .tags = { &id, 1 }
	};

	if (members_find(&c->leader.members, m.name) == NULL &&
	    service_find(c->state, &c->scratch, m.name, SERVICE_CONSUL) ==
		NULL &&
	    has_check(c, serf_check(&c->scratch, &m, PASSING, OUTPUT_ALIVE)))
		reconcile_failure(c, &m);
}

/* gossipd repeats this notice (gossipd/join/roll_call.h). */
void
on_absent(struct daemon *d, struct call *, const struct serf_names *q)
{
	struct catalogd *c = catalogd_of(d);

	if (!c->leader.is_leading || c->leader.open_count >= ROUND_STEP_MAX ||
	    reconcile_grace_left(c) > 0)
		return;
	for (size_t i = 0; i < q->names.count; i++) {
		struct row *row;

		arena_reset(&c->scratch);
		row = node_find(c->state, &c->scratch, q->names.items[i]);
		if (row != NULL)
			node_absent(c, NODE_OF(row));
	}
}

/* --- Members that have left: the node is deregistered. --- */

static void
node_deregister(struct catalogd *c, struct slice name, const char *reason)
{
	struct deregister_request r = {
		.datacenter = slice_of_text(c->daemon->config->datacenter),
		.node = name,
	};

	/* A leader never deregisters itself; the next leader does it. An agent
	 * with the name of a shared machine's node has never had that node. */
	if (slice_is(name, c->daemon->config->node_name) ||
	    (shared_node_is_of_machine(name) &&
		sharing_has_nodes(c->state, &c->scratch)) ||
	    node_find(c->state, &c->scratch, name) == NULL)
		return;
	log_consul_info(LOG_NAME, "deregistering member",
	    "member=%.*s reason=%s", SLICE_ARGS(name), reason);
	c->leader.open_count++;
	propose(c, FSM_DEREGISTER, &deregister_request_type, &r, on_gone_write,
	    name);
}

/* Nodes without it were registered by users, and stay. */
static bool
has_serf_check(struct catalogd *c, struct slice name)
{
	return (check_find(c->state, &c->scratch, name, SERF_CHECK_ID) != NULL);
}

/* --- Members with the tag of a restart. --- */

/* The agent may have returned while the entry was under way. */
static void
on_restart_write(struct catalogd *c, struct slice name, const struct buf *why)
{
	struct member *m = members_find(&c->leader.members, name);

	on_write(c, name, why);
	restarts_watch(c, name);
	if (why == NULL && c->leader.is_leading && m != NULL &&
	    m->serf.status == MEMBER_ALIVE &&
	    member_tag(&m->serf, RESTART_TAG).size == 0)
		member_alive(c, &m->serf);
}

/* Begin the grace, unless the node is unhealthy already, or is another's. */
static bool
restart_begin(
    struct catalogd *c, const struct serf_member *m, struct duration grace)
{
	struct arena *arena = &c->scratch;
	struct row *node = node_find(c->state, arena, m->name);

	if (!has_check(c, serf_check(arena, m, PASSING, OUTPUT_ALIVE)) ||
	    !slice_equal_fold(NODE_OF(node)->id, member_tag(m, "id")))
		return (false);
	log_info(LOG_NAME,
	    "member is restarting, keeping its services and locks",
	    "member=%.*s grace=%.*s", SLICE_ARGS(m->name),
	    SLICE_ARGS(member_tag(m, RESTART_TAG)));
	check_propose(
	    c, m, PASSING, restart_output(arena, grace), on_restart_write);
	return (true);
}

static void
on_forced(void *, const struct answer *answer)
{
	(void)answer; /* the node is deregistered either way */
}

/* Returns false if the member is to be treated like any other. So is an overdue
 * server: it fails, and autopilot decides whether Raft can do without it. */
static bool
member_restarts(struct catalogd *c, const struct serf_member *m)
{
	const struct serf_force_leave_request request = { .node = m->name };
	struct slice tag = member_tag(m, RESTART_TAG);
	struct duration grace;
	enum restart restart;
	char why[128];

	if (tag.size == 0 ||
	    (m->status != MEMBER_ALIVE && m->status != MEMBER_FAILED) ||
	    duration_parse(tag, &grace, why, sizeof(why)) != ERR_OK ||
	    grace.ns <= 0 || grace.ns > RESTART_GRACE_MAX.ns)
		return (false);
	restart = restart_of(c, m->name);
	if (restart == RESTART_NONE)
		return (restart_begin(c, m, grace));
	if (restart == RESTART_AWAITED || m->status == MEMBER_ALIVE)
		return (true);
	if (slice_is(member_tag(m, "role"), "consul"))
		return (false);
	node_deregister(c, m->name, "overdue");
	edge_ask(c->daemon->edges[DAEMON_gossipd], METHOD_Serf_ForceLeave,
	    &serf_force_leave_request_type, &request, SECONDS(10), on_forced,
	    c);
	return (true);
}

void
reconcile_member(struct catalogd *c, const struct serf_member *m)
{
	struct instant begun = instant_now();

	arena_reset(&c->scratch);
	if (m->status != MEMBER_NONE && enroll_is_removed(c, m)) {
		if (has_serf_check(c, m->name))
			node_deregister(c, m->name, "removed");
		enroll_dismiss(c, m);
		rounds_want_full(&c->leader.rounds);
		return;
	}
	if (member_restarts(c, m))
		return;
	if (m->status == MEMBER_ALIVE)
		member_alive(c, m);
	else if (m->status == MEMBER_FAILED)
		member_failed(c, m);
	else if (m->status == MEMBER_LEFT)
		node_deregister(c, m->name, "left");
	else if (m->status == MEMBER_NONE && has_serf_check(c, m->name))
		node_deregister(c, m->name, "reaped");
	metrics_add_since(METRIC_leader_member, begun);
}

/* --- Nodes. --- */

void
reconcile_node(struct catalogd *c, struct slice name, bool may_reap)
{
	enum restart restart;

	arena_reset(&c->scratch);
	restart = restart_of(c, name);
	if (restart != RESTART_NONE)
		restarts_watch(c, name);
	if (may_reap && restart != RESTART_AWAITED && has_serf_check(c, name))
		node_deregister(c, name, "reaped");
}

/* End a restart if it is overdue. Returns false if the node restarts no more.
 */
static bool
restart_review(struct catalogd *c, struct slice name)
{
	struct member *m = members_find(&c->leader.members, name);
	enum restart restart;

	arena_reset(&c->scratch);
	restart = c->leader.is_leading ? restart_of(c, name) : RESTART_NONE;
	if (restart == RESTART_OVERDUE && m != NULL)
		reconcile_member(c, &m->serf);
	else if (restart == RESTART_OVERDUE &&
		 members_settled(&c->leader.members))
		node_deregister(c, name, "overdue");
	return (restart != RESTART_NONE);
}

static void
on_restarts(struct ev_loop *loop, ev_timer *w, int)
{
	struct catalogd *c = w->data;
	struct tree *names = &c->leader.restarting;
	struct link *link, *next;

	for (link = tree_from(names, SLICE("")); link != NULL; link = next) {
		bool is_over = !restart_review(c, link->key);

		next = tree_next(link);
		if (is_over) {
			tree_remove(names, link);
			free(link);
		}
	}
	if (tree_from(names, SLICE("")) == NULL)
		ev_timer_stop(loop, w);
}

void
reconcile_init(struct catalogd *c)
{
	tree_init(&c->leader.restarting);
	ev_timer_init(&c->leader.restarts, on_restarts, 0, 1.0);
	c->leader.restarts.data = c;
}
