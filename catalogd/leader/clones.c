/* Keeps members with the ID of a live one out; see clones.h. */
#include "clones.h"
#include "catalogd/catalogd.h"
#include "catalogd/core/check.h"
#include "catalogd/core/holder.h"
#include "catalogd/core/node.h"
#include "common/log/log.h"
#include "common/metrics/condition.h"
#include "common/model/clone.h"
#include "common/model/restart.h"

#define LOG_NAME  "agent.server"
#define REVIEW_S  0.5
#define NAMED_MAX 8
/* The former name of a renamed node has usually failed by then. */
#define PATIENCE SECONDS(15)

/* --- Verdicts. --- */

/* Returns the node that has this ID under another name, or NULL. */
static const struct node *
holder_of(const struct catalogd *c, struct slice name, struct slice id)
{
	struct row *row = node_find_id(c->state, id);

	if (row == NULL || slice_equal_fold(NODE_OF(row)->node, name))
		return (NULL);
	return (NODE_OF(row));
}

/* Returns the member with this name and ID, or NULL. */
static const struct serf_member *
member_of(struct catalogd *c, struct slice name, struct slice id)
{
	const struct member *m = members_find(&c->leader.members, name);

	if (m == NULL || m->serf.status == MEMBER_NONE ||
	    !slice_equal_fold(member_tag(&m->serf, "id"), id))
		return (NULL);
	return (&m->serf);
}

static bool
is_healthy(const struct catalogd *c, struct slice name)
{
	struct arena arena = { 0 };
	struct row *check = check_find(c->state, &arena, name, SERF_CHECK_ID);

	arena_deinit(&arena);
	return (check != NULL && slice_equal(CHECK_OF(check)->status, PASSING));
}

/* A newcomer that is no member has the status NONE, and no port. */
static bool
keeps_id(struct catalogd *c, const struct node *node,
    const struct serf_member *newcomer)
{
	const struct serf_member *holder = member_of(c, node->node, node->id);
	struct holding h = {
		.holder = MEMBER_NONE,
		.newcomer = (enum member_status)newcomer->status,
		.is_same_address = slice_equal(node->address, newcomer->addr),
		.is_healthy = is_healthy(c, node->node),
		/* gossipd never reports another member with our own ID. */
		.may_be_unreported =
		    !members_settled(&c->leader.members) &&
		    !slice_is(newcomer->name, c->daemon->config->node_name),
	};

	if (holder != NULL) {
		h.holder = (enum member_status)holder->status;
		h.is_same_address = slice_equal(holder->addr, newcomer->addr) &&
				    holder->port == newcomer->port;
		h.is_restarting = member_tag(holder, RESTART_TAG).size > 0;
	}
	return (holder_keeps_id(&h));
}

static bool
must_stay_out(struct catalogd *c, const struct serf_member *m)
{
	const struct node *node = holder_of(c, m->name, member_tag(m, "id"));

	return (member_is_clone(m) ||
		(node != NULL &&
		    (m->status == MEMBER_NONE || keeps_id(c, node, m))));
}

static bool
has_server_role(const struct member *m)
{
	return (slice_is(member_tag(&m->serf, "role"), "consul"));
}

/* Returns true if the verdict has changed. raftd has one address for each ID,
 * so it then gets those of all servers again. */
static bool
verdict_renew(struct catalogd *c, struct member *m)
{
	bool was_out = m->is_kept_out;

	m->is_kept_out = must_stay_out(c, &m->serf);
	if (m->serf.status != MEMBER_ALIVE || !was_out)
		m->kept_out_since = instant_now();
	if (m->is_kept_out == was_out)
		return (false);
	if (m->is_kept_out && m->serf.status == MEMBER_ALIVE)
		log_warn(LOG_NAME,
		    "member has the node ID of another one, and is kept out",
		    "member=%.*s id=%.*s", SLICE_ARGS(m->serf.name),
		    SLICE_ARGS(member_tag(&m->serf, "id")));
	if (has_server_role(m)) {
		peers_addresses(c);
		peers_check(c);
	}
	return (true);
}

bool
clones_judge(struct catalogd *c, struct member *m)
{
	const struct config *config = c->daemon->config;
	struct clones *clones = &c->leader.clones;

	if (slice_is(m->serf.name, config->node_name))
		clones->is_self = member_is_clone(&m->serf);
	if (!config->is_server)
		return (false);
	(void)verdict_renew(c, m);
	/* After our start, the catalog may be loaded later than the members. */
	if (!ev_is_active(&clones->review) &&
	    ((m->is_kept_out && m->serf.status == MEMBER_ALIVE) ||
		member_is_server(&m->serf, config->datacenter)))
		ev_timer_again(c->daemon->loop, &clones->review);
	return (m->is_kept_out);
}

void
clones_reconcile(struct catalogd *c, struct member *m)
{
	if (!clones_judge(c, m) || m->serf.status != MEMBER_ALIVE)
		reconcile_member(c, &m->serf);
}

/* --- The review. --- */

static const char *
address_of(const struct serf_member *m, struct arena *arena)
{
	bool is_v6 = slice_find(m->addr, ':', 0) != SIZE_MAX;

	return (arena_text(
	    arena, arena_printf(arena, is_v6 ? "[%.*s]:%u" : "%.*s:%u",
		       SLICE_ARGS(m->addr), (unsigned)m->port)));
}

/* Returns the cause of the condition for a member that is kept out, or an empty
 * text if it may be a renamed node. */
static struct slice
cause_of(struct catalogd *c, const struct member *m, struct arena *arena)
{
	const struct serf_member *clone = &m->serf, *holder;
	struct slice id = member_tag(clone, "id");
	const struct node *node = holder_of(c, clone->name, id);

	if (node == NULL ||
	    (!member_is_clone(clone) &&
		instant_since(instant_now(), m->kept_out_since).ns <
		    PATIENCE.ns))
		return (SLICE(""));
	holder = member_of(c, node->node, id);
	if (holder == NULL)
		return (SLICE(""));
	return (arena_printf(arena, CLONE_CAUSE, SLICE_ARGS(clone->name),
	    address_of(clone, arena), SLICE_ARGS(holder->name),
	    address_of(holder, arena)));
}

/* Judge a member again. Returns true if the next review may see a change: a
 * member that is let in takes the ID, so that its former name is then out. */
static bool
member_review(struct catalogd *c, struct member *m)
{
	bool has_changed = verdict_renew(c, m);

	if (m->serf.status != MEMBER_ALIVE)
		return (false);
	if (has_changed && c->leader.is_leading)
		clones_reconcile(c, m);
	return (has_changed || m->is_kept_out);
}

static void
on_review(struct ev_loop *loop, ev_timer *w, int events)
{
	struct catalogd *c = w->data;
	struct slice causes[NAMED_MAX] = { 0 };
	struct arena arena = { 0 };
	bool has_any = false;
	size_t count = 0;
	struct member *m;

	(void)events;
	TAILQ_FOREACH(m, &c->leader.members.list, entry) {
		bool is_waiting =
		    m->is_kept_out && m->serf.status == MEMBER_ALIVE;

		if (is_waiting || has_server_role(m))
			has_any |= member_review(c, m);
		if (!is_waiting || !m->is_kept_out || !c->leader.is_leading ||
		    count == NAMED_MAX)
			continue;
		causes[count] = cause_of(c, m, &arena);
		count += causes[count].size > 0;
	}
	condition_set(FAULT_CLONED, causes, count);
	arena_deinit(&arena);
	if (!has_any && members_settled(&c->leader.members))
		ev_timer_stop(loop, w);
}

void
clones_init(struct catalogd *c)
{
	ev_timer_init(&c->leader.clones.review, on_review, 0, REVIEW_S);
	c->leader.clones.review.data = c;
}

/* --- Registrations. --- */

bool
clones_refuse_node(
    struct catalogd *c, const struct register_request *r, struct buf *why)
{
	const struct node *node = holder_of(c, r->node, r->id);
	struct serf_member stranger = { .name = r->node, .addr = r->address };
	const struct serf_member *newcomer, *holder;

	if (node == NULL)
		return (false);
	newcomer = member_of(c, r->node, r->id);
	holder = member_of(c, node->node, r->id);
	if (holder != NULL)
		stranger.port = holder->port;
	if (newcomer == NULL || newcomer->status != MEMBER_ALIVE)
		newcomer = &stranger;
	if (!member_is_clone(newcomer) && !keeps_id(c, node, newcomer))
		return (false);
	buf_printf(why,
	    "Node ID %.*s belongs to another node, which is alive; run "
	    "\"proconsul status\" on a server",
	    SLICE_ARGS(r->id));
	return (true);
}

bool
clones_refuse_sync(struct catalogd *c, struct call *call)
{
	if (!c->leader.clones.is_self ||
	    edge_peer(call->edge) != DAEMON_healthd ||
	    (call->method != METHOD_Catalog_Register &&
		call->method != METHOD_Catalog_Deregister))
		return (false);
	call_fail(call, "another live node has the name or the ID of this "
			"agent, which must be restarted with its own");
	return (true);
}
