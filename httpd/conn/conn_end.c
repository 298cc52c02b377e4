/*
 * Brings all connections to an end before httpd exits, and the watches that
 * should move to another agent; see conn.h.
 *
 * Source  RFC 9112 9.5, 9.6; RFC 9113 6.8
 * Tests   tests/system/agent/front_restart_test.py,
 *         tests/system/http/cut_off_test.py
 */
#include <netinet/in.h>
#include <netinet/tcp.h>

#include "common/daemon/accept_pause.h"
#include "conn_state.h"
#include "http2.h"

/* A close can cross the client's next request, while an answer can announce it.
 * So a client that was busy this recently gets the time to ask once more. */
#define GRACE SECONDS(1)
/* A client of HTTP/2 can move to another connection, and needs less. */
#define FIRST_STREAM MILLISECONDS(50)

static bool
has_passed(struct instant since, struct duration time)
{
	return (instant_since(instant_now(), since).ns > time.ns);
}

/* Returns whether the client has acknowledged our close, and so all answers. A
 * Unix socket has delivered them at once. */
static bool
is_delivered(const struct conn *c)
{
	struct tcp_info info;
	socklen_t size = sizeof(info);

	return (getsockopt(c->channel.io.fd, IPPROTO_TCP, TCP_INFO, &info,
		    &size) != 0 ||
		info.tcpi_state != TCP_FIN_WAIT1);
}

static bool
is_idle(const struct conn *c)
{
	return (!c->is_waiting && !c->is_stream && !c->is_in_crowd &&
		conn_unsent(c) == 0 && c->in.size == 0 && c->discard == 0 &&
		!channel_is_stream(&c->channel));
}

static void
idle_end(struct conn *c)
{
	uint8_t byte;

	if (!has_passed(c->active,
		c->has_served ? GRACE : ACCEPT_PAUSE_FIRST_REQUEST) ||
	    recv(c->channel.io.fd, &byte, 1, MSG_PEEK) > 0)
		return;
	channel_finish(&c->channel);
	conn_free(c);
}

static void
carrier_end(struct conn *c)
{
	if (c->warned.ns != 0 && has_passed(c->warned, GRACE))
		http2_go_away(c->http2);
	else if (c->warned.ns == 0 &&
		 (c->has_served ||
		     (c->is_hurried && has_passed(c->active, FIRST_STREAM)))) {
		c->warned = instant_now();
		http2_warn(c->http2);
	}
	if (c->is_hurried && c->is_grpc)
		http2_each(c->http2, c->conns->callbacks->call_hurry);
}

/* Returns whether the connection waits for something that may never come. */
static bool
is_parked(const struct conn *c)
{
	if (c->http2 != NULL)
		return (conn_unsent(c) == 0 &&
			(c->warned.ns == 0 || http2_is_gone_away(c->http2)));
	return (
	    c->on_hurry != NULL || c->conns->callbacks->is_watch(&c->waiter));
}

/* End the wait of a watch. The connection may be freed afterwards. */
static void
conn_hurry(struct conn *c)
{
	if (c->on_hurry != NULL)
		c->on_hurry(c->on_close_arg);
	else
		c->conns->callbacks->hurry(&c->waiter);
}

/* The connection may be freed afterwards. */
static void
conn_end(struct conn *c)
{
	if (c->http2 != NULL)
		carrier_end(c);
	else if (is_idle(c))
		idle_end(c);
	else if (c->is_hurried)
		conn_hurry(c);
}

void
conns_end(struct conns *all, struct accept_pause *lull)
{
	struct conn *c, *next;

	all->is_ending = true;
	TAILQ_FOREACH_SAFE(c, &all->all, link, next) {
		c->is_hurried |= lull->is_paused;
		if (!c->is_lingering)
			conn_end(c);
	}
	TAILQ_FOREACH(c, &all->all, link)
		/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): was unlinked */
		if (c->is_lingering ? !is_delivered(c)
				    : c->is_hurried || !is_parked(c))
			accept_pause_note(lull, c->opened);
}

/* --- Watches that move to another agent. --- */

void
conn_allow_move(struct conn *c)
{
	c->is_movable = c->claim_size > 0;
}

bool
conns_have_movable(const struct conns *all)
{
	const struct conn *c;

	TAILQ_FOREACH(c, &all->all, link)
		if (c->is_movable)
			return (true);
	return (false);
}

void
conns_move(struct conns *all, struct instant begun_before)
{
	struct conn *c, *next;

	TAILQ_FOREACH_SAFE(c, &all->all, link, next)
		if (c->is_movable && instant_before(c->begun, begun_before))
			conn_hurry(c);
}
