/* Input and output for core/upstream.c; see follower.h. */
#include <assert.h>

#include "catalogd/catalogd.h"
#include "catalogd/forward/peer.h"
#include "common/base/entropy.h"
#include "common/base/xmalloc.h"
#include "common/log/log.h"
#include "common/metrics/metrics.h"
#include "follower.h"

#define LOG_NAME "agent.client"

/* --- Events. --- */

void
upstream_tell(struct follower *w, enum upstream_event event)
{
	upstream_step(
	    &w->core, (struct upstream_input){ .event = event }, instant_now());
}

static void
tell_failure(struct follower *w, enum upstream_event event, struct slice why)
{
	upstream_step(&w->core,
	    (struct upstream_input){ .event = event, .why = why },
	    instant_now());
}

bool
upstream_blame(struct follower *w, const struct answer *answer)
{
	struct slice why = peer_failure(answer);

	if (answer->err == ERR_PEER_GONE)
		tell_failure(w, UPSTREAM_LINK_LOST, why);
	else if (peer_is_broken(why) || peer_was_not_sent(why) ||
		 peer_has_turned_away(why))
		tell_failure(w, UPSTREAM_FAILED, why);
	else
		return (false);
	return (true);
}

static void
heartbeat_failed(struct follower *w, const struct answer *answer)
{
	struct slice why = peer_failure(answer);

	if (peer_lacks_method(why))
		upstream_tell(w, UPSTREAM_UNSUPPORTED);
	else if (answer->err == ERR_TIMEOUT) {
		upstream_tell(w, UPSTREAM_HEARTBEAT_LATE);
		if (w->core.upstream.state == UPSTREAM_BACKOFF)
			forward_abandon(w->owner, buf_slice(&w->address));
	} else if (!upstream_blame(w, answer))
		tell_failure(w, UPSTREAM_FAILED, why);
}

static void
on_heartbeat(void *arg, const struct answer *answer)
{
	struct follower *w = arg;
	struct arena arena = { 0 };
	struct version_vector vector;
	const struct upstream_input heartbeat = { UPSTREAM_HEARTBEAT, &vector };

	w->core.upstream.heartbeat = 0;
	if (answer->err != ERR_OK)
		heartbeat_failed(w, answer);
	else if (vector_decode(answer->body, &arena, &vector))
		upstream_step(&w->core, heartbeat, instant_now());
	else
		tell_failure(w, UPSTREAM_FAILED, VECTOR_MALFORMED);
	arena_deinit(&arena);
}

static void
on_timer(struct ev_loop *loop UNUSED, ev_timer *timer, int events UNUSED)
{
	upstream_tell(timer->data, UPSTREAM_TIMER);
}

void
follower_leave(struct catalogd *c)
{
	if (c->follower->core.upstream.heartbeat != 0)
		tell_failure(c->follower, UPSTREAM_LINK_LOST, SERVERS_NONE);
}

/* Every kind of write counts among those of keys. */
void
follower_turn(struct catalogd *c)
{
	struct follower *w = c->follower;
	uint64_t writes = w->core.seen.writes[REALM_KEYS];

	if (w->news != c->servers.news &&
	    w->core.upstream.state != UPSTREAM_IDLE)
		upstream_tell(w, w->writes != writes ? UPSTREAM_WRITE_DONE
						     : UPSTREAM_SIGN_OF_LIFE);
	w->news = c->servers.news;
	w->writes = writes;
	confirmations_send(&w->core);
}

/* --- Effects. --- */

struct server_list
host_servers(const struct follow *f)
{
	const struct follower *w = (const struct follower *)f;
	const struct servers *s = &w->owner->servers;

	return ((struct server_list){ .count = servers_count(s),
	    .first_has_views = servers_first_feeds(s),
	    .first_is_upstream =
		slice_equal(servers_first(s), buf_slice(&w->address)) });
}

void
host_upstream_choose(struct follow *f)
{
	struct follower *w = follower_of(f);

	buf_reset(&w->address);
	buf_put_slice(&w->address, servers_first(&w->owner->servers));
}

void
host_upstream_demote(struct follow *f, struct slice why)
{
	struct follower *w = follower_of(f);
	struct slice address = buf_slice(&w->address);

	log_debug(LOG_NAME, "views leave their server",
	    "server=%.*s error=\"%.*s\"", SLICE_ARGS(address), SLICE_ARGS(why));
	servers_failed(&w->owner->servers, address);
}

void
host_upstream_exclude(struct follow *f)
{
	struct follower *w = follower_of(f);

	servers_unfed(&w->owner->servers, buf_slice(&w->address));
}

static void
reachability_log(struct follower *w)
{
	const struct follow *f = &w->core;
	bool is_unreachable = f->upstream.outage == OUTAGE_UNREACHABLE;

	if (is_unreachable && !w->shows_unreachable)
		log_warn(LOG_NAME,
		    f->options.denies_when_down
			? "no server answers; down_policy is deny, so views "
			  "are not used"
			: "no server answers; DNS and stale reads use what is "
			  "known",
		    "views=%zu error=\"%.*s\"", f->view_count,
		    SLICE_ARGS(buf_slice(&f->upstream.why)));
	else if (!is_unreachable && w->shows_unreachable)
		log_info(LOG_NAME, "a server answers again", "server=%.*s",
		    SLICE_ARGS(buf_slice(&w->address)));
	w->shows_unreachable = is_unreachable;
}

void
host_upstream_publish(struct follow *f, struct instant timer)
{
	struct follower *w = follower_of(f);
	struct catalogd *c = w->owner;

	reachability_log(w);
	if (w->shows_leader != upstream_has_leader(f))
		genpage_raise(c->page, genpage_bucket(GEN_LEADER, SLICE("")));
	w->shows_leader = upstream_has_leader(f);
	genpage_contact(c->page, upstream_heard(f));
	genpage_expect(c->page, f->upstream.overdue);
	metrics_add(METRIC_views_current, !upstream_is_out(f));
	ev_timer_stop(c->daemon->loop, &w->timer);
	if (timer.ns == INSTANT_NEVER.ns)
		return;
	ev_timer_set(&w->timer,
	    duration_seconds(instant_since(timer, instant_now())), 0);
	ev_timer_start(c->daemon->loop, &w->timer);
}

struct duration
host_jitter(struct follow *f UNUSED, struct duration pause)
{
	return (
	    NANOSECONDS(pause.ns - entropy_below((uint32_t)(pause.ns / 2))));
}

uint64_t
host_call_heartbeat(
    struct follow *f, struct duration wait, struct duration deadline)
{
	const struct view_check check = { .options = { .allow_stale = true,
					      .max_query_time = wait } };
	struct follower *w = follower_of(f);

	return (peer_ask(w->owner, buf_slice(&w->address), METHOD_Views_Check,
	    &check, deadline, on_heartbeat, w));
}

void
host_call_cancel(struct follow *f, uint64_t id)
{
	edge_cancel(follower_of(f)->owner->daemon->edges[DAEMON_raftd], id);
}

uint64_t
upstream_ask(struct follower *w, enum method method, struct slice body,
    struct duration deadline, answer_fn *done, void *arg)
{
	assert(w->core.upstream.state == UPSTREAM_OPEN);
	return (peer_ask_bytes(w->owner, buf_slice(&w->address), method, body,
	    deadline, done, arg));
}

void
follower_open(struct catalogd *c)
{
	const struct acl_keys *acl = &c->daemon->config->keys.acl;
	struct follower *w = xcalloc(1, sizeof(*w));

	c->follower = w;
	w->owner = c;
	follow_init(&w->core,
	    (struct follow_options){
		.acl_bucket = genpage_bucket(GEN_ACL, SLICE("")),
		.idle_time = c->daemon->config->keys.views.idle_time,
		.denies_when_down =
		    acl->enabled && slice_is(acl->down_policy, "deny") });
	cache_init(w);
	ev_timer_init(&w->timer, on_timer, 0, 0);
	w->timer.data = w;
}
