/* Keeps two sets of servers apart, and moves a client; see move.h. */
#include <stdlib.h>

#include "catalogd/connect/auto_encrypt.h"
#include "catalogd/follow/client.h"
#include "common/base/xmalloc.h"
#include "common/log/log.h"
#include "common/metrics/condition.h"
#include "common/model/errors.h"
#include "common/model/move_key.h"
#include "move.h"
#include "peer.h"
#include "sides.h"

static const char *const names[] = { "old servers", "successors" };

static void
pass_on(struct catalogd *c, const struct serf_member *m)
{
	laggards_member(&c->laggards, m, false);
	leader_member(c, m);
	servers_member(c, m);
}

/* A server never hides a member again, or it would remove it from Raft. */
static void
show(struct catalogd *c, struct serf_member m, bool has_changed)
{
	const struct member *known = members_find(&c->leader.members, m.name);
	bool was_shown = known != NULL && known->serf.status != MEMBER_NONE;
	bool is_ours =
	    sides_is_successor(&m) == c->daemon->config->keys.successor ||
	    was_shown || sides_has_log(&m, c->raft.state.log_id);
	struct arena arena = { 0 };
	struct serf_member copy;

	if (c->daemon->config->is_server
		? !is_ours
		: sides_is_new(c->move, &m) != c->move->count % 2)
		m.status = MEMBER_NONE;
	if (m.status == MEMBER_NONE ? !was_shown : was_shown && !has_changed)
		return;
	type_copy(&serf_member_type, &m, &arena, &copy);
	for (size_t i = 0; i < copy.tags.count; i++)
		if (slice_is(copy.tags.items[i].key, "role"))
			copy.tags.items[i].value = SLICE("consul");
		else if (slice_is(copy.tags.items[i].key, MOVE_ID_TAG))
			copy.tags.items[i].key = SLICE("log_id");
	pass_on(c, &copy);
	arena_deinit(&arena);
}

/* What we know of a new home is older than the copy, so we ask again. */
static void
stage_set(struct catalogd *c, long count)
{
	struct member *m;

	c->move->count = count;
	for (size_t i = 0; i < 2; i++) {
		longpoll_stop(&c->move->sides[i].poll);
		c->move->sides[i].state = KEY_UNASKED;
		buf_reset(&c->move->sides[i].said);
		buf_put_text(&c->move->sides[i].said, "no answer yet");
	}
	TAILQ_FOREACH(m, &c->move->servers.list, entry)
		show(c, m->serf, false);
	if (count == 0)
		return;
	log_info("agent.client", "moved to other servers", "home=\"%s\"",
	    names[count % 2]);
	follower_leave(c);
	forward_moved(c);
}

/* After a move we keep its log ID, for as long as an old server is alive. */
void
move_member(struct catalogd *c, const struct serf_member *m)
{
	struct move *v = c->move;
	struct slice id = member_tag(m, MOVE_ID_TAG), old = buf_slice(&v->id);
	bool has_moved = v->count % 2 == 1, is_open = false;
	struct member *one = members_find(&v->servers, m->name);

	if (one != NULL)
		members_drop(&v->servers, one);
	if (sides_is_successor(m) || slice_is(member_tag(m, "role"), "consul"))
		show(c, members_put(&v->servers, m)->serf, true);
	else
		pass_on(c, m);
	TAILQ_FOREACH(one, &v->servers.list, entry)
		if (sides_is_successor(&one->serf))
			is_open |=
			    one->serf.status != MEMBER_NONE &&
			    (has_moved || one->serf.status != MEMBER_LEFT);
		else if (one->serf.status == MEMBER_ALIVE)
			is_open |= has_moved && !sides_has_log(&one->serf, old);
	if (!is_open)
		id = SLICE("");
	else if (has_moved || id.size == 0 || m->status != MEMBER_ALIVE)
		return;
	if (slice_equal(id, old))
		return;
	buf_reset(&v->id);
	buf_put_slice(&v->id, id);
	stage_set(c, 0);
}

static void
on_key(void *arg, const struct answer *answer)
{
	struct side *s = arg;
	struct catalogd *c = s->owner;
	const struct indexed_dir_entries *reply = s->poll.reply;
	const struct dir_entry *key;
	struct slice id = buf_slice(&c->move->id);
	long count = 0;

	buf_reset(&s->said);
	if (answer->err != ERR_OK) {
		buf_put_slice(&s->said, peer_failure(answer));
		s->state =
		    error_is_denial(answer->text) ? KEY_DENIED : KEY_FAILED;
		(void)longpoll_retry(&s->poll);
		return;
	}
	key = reply->entries.items;
	if (reply->entries.count > 0 && key->value.size > id.size &&
	    slice_starts_with(key->value, id)) {
		count = atol(arena_text(&c->scratch, key->value) + id.size + 1);
		buf_put_slice(&s->said, key->session);
	}
	s->state = KEY_READ;
	longpoll_next(&s->poll, reply->meta.index);
	if (count > c->move->count)
		stage_set(c, count);
	forward_release(c);
}

/* The read is anonymous, so one policy serves all agents. */
static void
key_ask(void *arg)
{
	struct side *s = arg;
	struct catalogd *c = s->owner;
	struct slice to =
	    sides_server(c->move, s - c->move->sides, &c->scratch);
	struct key_request q = { .key = SLICE(MOVE_KEY) };

	q.datacenter = slice_of_text(c->daemon->config->datacenter);
	q.options.require_consistent = true;
	q.options.min_query_index = s->poll.pace.index;
	q.options.max_query_time = SECONDS(10);
	s->poll.reply_type = &indexed_dir_entries_type;
	if (to.size == 0)
		on_key(s, &(struct answer){ ERR_REFUSED, SERVERS_NONE });
	else
		s->poll.ask_id = peer_ask(c, to, METHOD_KVS_Get, &q,
		    SECONDS(s->poll.pace.index > 0 ? 15 : 5), longpoll_done,
		    &s->poll);
}

/* Tell the tool by the tag, and the operator by conditions. */
static void
tell(struct catalogd *c, struct move *v, long at)
{
	struct edge *gossipd = c->daemon->edges[DAEMON_gossipd];
	struct side *home = &v->sides[at];
	struct side *s = home->state == KEY_READ ? &v->sides[!at] : home;
	bool is_paused = home->state == KEY_READ && home->said.size > 0;
	const char *word = s->state == KEY_READ ? MOVE_READY : "";
	struct text tag = { SLICE("") };

	if (is_paused && !forward_has_writes(c))
		word = buf_text(&home->said);
	if (v->id.size > 0)
		tag.value = arena_printf(
		    &c->scratch, "%s/%ld %s", buf_text(&v->id), v->count, word);
	if (!edge_is_up(gossipd))
		buf_put_u8(&v->tag, 0); /* the next one has no tag */
	else if (!slice_equal(tag.value, buf_slice(&v->tag)) &&
		 edge_notify(gossipd, METHOD_Serf_Move, &text_type, &tag) ==
		     ERR_OK) {
		buf_reset(&v->tag);
		buf_put_slice(&v->tag, tag.value);
	}
	if (is_paused)
		condition_raise(
		    FAULT_MOVE_HOLDS, "session %s", buf_text(&home->said));
	else
		condition_clear(FAULT_MOVE_HOLDS);
	if (v->id.size > 0)
		condition_raise(FAULT_MOVE_OPEN,
		    "it uses the %s; at the %s: %s", names[at],
		    names[s - v->sides],
		    s->state == KEY_READ ? "writes are lost"
					 : buf_text(&s->said));
	else
		condition_clear(FAULT_MOVE_OPEN);
}

void
move_turn(struct catalogd *c)
{
	static const struct longpoll_kind kind = {
		key_ask, on_key,
		{ .retry_ms = 50, .retry_max_ms = 1000, .jitter_percent = 50 }
	};
	struct move *v = c->move;
	struct member *m;

	if (v->id.size == 0 && v->tag.size == 0)
		return;
	arena_reset(&c->scratch);
	if (c->daemon->config->is_server) { /* its log ID may be known now */
		TAILQ_FOREACH(m, &v->servers.list, entry)
			show(c, m->serf, false);
		return;
	}
	for (struct side *s = v->sides; s < v->sides + 2; s++)
		if (v->id.size > 0 && auto_encrypt_obstacle(c).size == 0 &&
		    !longpoll_is_active(&s->poll))
			longpoll_start(
			    &s->poll, &kind, c->daemon->edges[DAEMON_raftd], s);
	tell(c, v, v->count % 2);
}

void
move_open(struct catalogd *c)
{
	c->move = xcalloc(1, sizeof(*c->move));
	members_init(&c->move->servers);
	c->move->sides[0].owner = c->move->sides[1].owner = c;
}
