/* All connections: opens them, and closes those that stall; see conn.h. */
#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "clients.h"
#include "conn_state.h"
#include "http2.h"
#include "common/base/limits.h"
#include "common/base/xmalloc.h"
#include "common/data/log.h"

#define TICK_S 1.0
/* How long to linger before closing, and how long to wait for the request of a
 * client that has too many connections. */
#define LINGER	  MILLISECONDS(2000)
#define UNREAD	  SECONDS(10) /* see holds_up_others() */
#define LOG_EVERY SECONDS(10)
#define LOG_NAME  "agent.http"

void
conn_free(struct conn *c)
{
	struct conns *all = c->conns;

	assert(!c->is_serving);
	all->callbacks->forget(&c->waiter);
	if (c->on_close != NULL)
		c->on_close(c->on_close_arg);
	http2_free(c->http2);
	if (!channel_is_stream(&c->channel)) {
		clients_leave(all->clients, c->client);
		all->refusals -= c->client == NULL;
	}
	channel_close(&c->channel, conn_loop(c));
	conn_leave_crowd(c);
	TAILQ_REMOVE(&all->all, c, link);
	if (--all->count == 0)
		ev_timer_stop(conn_loop(c), &all->tick);
	buf_deinit(&c->in);
	buf_deinit(&c->out);
	access_deinit(&c->access);
	blob_release(c->lent);
	free(c);
}

struct conn *
conn_new(struct conns *all, int fd, struct client *client)
{
	struct conn *c = xcalloc(1, sizeof(*c));

	c->conns = all;
	c->client = client;
	ev_io_init(&c->channel.io, conn_on_io, fd, 0);
	c->channel.io.data = c;
	c->active = instant_now();
	TAILQ_INSERT_HEAD(&all->all, c, link);
	if (all->count++ == 0)
		ev_timer_again(conn_loop(c), &all->tick);
	return (c);
}

/* Returns whether the connection is waiting for its client to send a request,
 * finish one, or read an answer. */
static bool
waits_for_client(const struct conn *c)
{
	if (c->is_in_crowd)
		return (false);
	if (c->http2 != NULL)
		return (conn_unsent(c) > 0 || !http2_has_streams(c->http2));
	return (conn_unsent(c) > 0 || c->is_flowing || c->is_lingering ||
		(!c->is_waiting && !c->is_stream));
}

/* Returns the bytes that count against HTTP_INCOMPLETE_BYTES_MAX. With HTTP/2,
 * unread answers do too, since one connection can have hundreds of them. */
static size_t
held_size(const struct conn *c)
{
	if (c->http2 != NULL)
		return (http2_size(c->http2));
	return (
	    c->in.size + (channel_is_stream(&c->channel) ? c->out.size : 0));
}

static bool
wastes_memory(const struct conn *c)
{
	return ((c->http2 != NULL || waits_for_client(c)) && held_size(c) > 0);
}

static bool
wastes_descriptor(const struct conn *c)
{
	return (waits_for_client(c) && !channel_is_stream(&c->channel));
}

/* Returns the wasteful connection that has been idle longest, or NULL. */
static struct conn *
stalled_find(struct conns *all, bool (*is_wasteful)(const struct conn *))
{
	struct conn *c, *longest = NULL;

	TAILQ_FOREACH(c, &all->all, link)
		/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): was unlinked */
		if (is_wasteful(c) &&
		    (longest == NULL ||
			instant_before(c->active, longest->active)))
			longest = c;
	return (longest);
}

/* Returns true at most once in LOG_EVERY. */
static bool
log_is_due(struct instant *last)
{
	struct instant now = instant_now();

	if (last->ns != 0 && instant_since(now, *last).ns < LOG_EVERY.ns)
		return (false);
	*last = now;
	return (true);
}

bool
conns_make_room(struct conns *all)
{
	struct conn *stalled = stalled_find(all, wastes_descriptor);

	if (stalled == NULL)
		return (false);
	if (log_is_due(&all->shortage_logged))
		log_warn(LOG_NAME,
		    "Out of file descriptors, closing idle connections",
		    "connections=%zu", all->count);
	conn_free(stalled);
	return (true);
}

/* Has the client stopped reading its answer, while others wait for memory? */
static bool
holds_up_others(const struct conn *c, struct instant now)
{
	return (c->lent != NULL && !c->is_in_crowd &&
		blobs_size() >= IPC_BACKLOG_HUGE_BYTES &&
		instant_since(now, c->active).ns > UNREAD.ns);
}

static bool
is_overdue(const struct conn *c, struct instant now)
{
	struct duration limit = { 0 };

	if (c->is_lingering || c->client == NULL)
		limit = LINGER;
	else if (c->is_mute)
		limit = c->conns->httpd->policy.handshake_timeout;
	return (limit.ns > 0 && instant_since(now, c->active).ns > limit.ns);
}

static void
on_tick(struct ev_loop *loop, ev_timer *w, int events)
{
	struct conns *all = w->data;
	struct instant now = instant_now();
	struct conn *c, *next;
	size_t incomplete = 0;

	(void)loop;
	(void)events;
	/* Streams are newer than their carrier, so `next` is never freed with
	 * it. */
	for (c = TAILQ_FIRST(&all->all); c != NULL; c = next) {
		next = TAILQ_NEXT(c, link);
		if (holds_up_others(c, now) || is_overdue(c, now))
			conn_free(c);
		else
			incomplete += held_size(c);
	}
	while (incomplete > HTTP_INCOMPLETE_BYTES_MAX &&
	       (c = stalled_find(all, wastes_memory)) != NULL) {
		incomplete -= MIN(incomplete, held_size(c));
		conn_free(c);
	}
}

static void
refusal_log(struct conns *all, int fd)
{
	struct buf peer = { 0 };

	if (!log_is_due(&all->refusal_logged))
		return;
	access_put_peer(&peer, fd);
	log_warn(LOG_NAME, "Client has too many connections",
	    "from=%s http_max_conns_per_client=%u", buf_text(&peer),
	    all->httpd->policy.connections_max);
	buf_deinit(&peer);
}

void
conns_add(
    struct conns *all, int fd, const struct sockaddr_storage *from, bool is_tls)
{
	struct client *client = clients_enter(all->clients, from);
	struct conn *c;

	if (client == NULL)
		refusal_log(all, fd);
	if (client == NULL && all->refusals >= HTTP_REFUSALS_MAX) {
		close(fd);
		return;
	}
	all->refusals += client == NULL;
	c = conn_new(all, fd, client);
	if (is_tls)
		conn_https_begin(c);
	conn_want(c, EV_READ);
}

void
conns_add_grpc(struct conns *all, int fd, bool is_tls)
{
	static const struct sockaddr_storage unlimited = { AF_UNIX };
	struct conn *c =
	    conn_new(all, fd, clients_enter(all->clients, &unlimited));

	c->is_grpc = true;
	if (is_tls) {
		conn_https_begin(c);
		conn_want(c, EV_READ);
	} else
		conn_carrier_begin(c);
}

struct conns *
conns_new(struct httpd *h, const struct conn_callbacks *callbacks)
{
	struct conns *all = xcalloc(1, sizeof(*all));

	all->httpd = h;
	all->callbacks = callbacks;
	all->clients = clients_new(&h->policy.connections_max);
	TAILQ_INIT(&all->all);
	TAILQ_INIT(&all->crowd);
	ev_timer_init(&all->tick, on_tick, TICK_S, TICK_S);
	all->tick.data = all;
	return (all);
}
