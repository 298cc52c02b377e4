/* Tells gossipd which daemons are missing; see missing.h. */
#include "missing.h"
#include "catalogd/catalogd.h"

static const enum daemon_id watched[MISSING_WATCHED] = { DAEMON_healthd,
	DAEMON_raftd };

static void
see(struct catalogd *c, size_t i, enum sighting sighting)
{
	struct missing *m = &c->leader.missing;

	m->is_untold |= absence_see(&m->of[i], sighting,
	    c->daemon->config->keys.missing_daemon_grace, instant_now());
}

static void
on_timer(struct ev_loop *loop, ev_timer *w, int events)
{
	struct catalogd *c = w->data;
	struct daemon *d = c->daemon;

	(void)events;
	for (size_t i = 0; i < MISSING_WATCHED; i++)
		see(c, i,
		    edge_is_connected(d->edges[watched[i]]) ? SEEN_UP
							    : SEEN_GONE);
	w->repeat = duration_seconds(
	    absence_period(d->config->keys.missing_daemon_grace));
	ev_timer_again(loop, w);
}

static void
tell(struct catalogd *c)
{
	struct missing *m = &c->leader.missing;
	struct buf words = { 0 };

	for (size_t i = 0; i < MISSING_WATCHED; i++)
		if (m->of[i].verdict != PRESENCE_UNKNOWN)
			buf_printf(&words, "%s%s=%s", words.size > 0 ? " " : "",
			    daemon_name(watched[i]),
			    m->of[i].verdict == PRESENCE_MISSING ? "missing"
								 : "present");
	/* A gossipd that is away is told when it connects. */
	m->is_untold =
	    edge_notify(c->daemon->edges[DAEMON_gossipd], METHOD_Serf_Missing,
		&text_type, &(struct text){ buf_slice(&words) }) == ERR_FULL;
	buf_deinit(&words);
}

void
missing_init(struct catalogd *c)
{
	struct missing *m = &c->leader.missing;

	for (size_t i = 0; i < MISSING_WATCHED; i++)
		absence_init(&m->of[i], instant_now());
	ev_timer_init(&m->timer, on_timer, 0, 0);
	m->timer.data = c;
}

void
missing_turn(struct catalogd *c)
{
	struct missing *m = &c->leader.missing;

	if (!ev_is_active(&m->timer))
		ev_timer_start(c->daemon->loop, &m->timer);
	for (size_t i = 0; i < MISSING_WATCHED; i++) {
		const struct edge *edge = c->daemon->edges[watched[i]];

		if (edge_is_peer_closing(edge) && edge_is_connected(edge))
			see(c, i, SEEN_ENDING);
	}
	if (m->is_untold)
		tell(c);
}

void
missing_on_peer(struct catalogd *c, struct edge *edge, bool is_up)
{
	for (size_t i = 0; i < MISSING_WATCHED; i++)
		if (edge_peer(edge) == watched[i])
			see(c, i, is_up ? SEEN_UP : SEEN_GONE);
	if (edge_peer(edge) == DAEMON_gossipd && is_up)
		c->leader.missing.is_untold = true;
}
