/* Connections; see conn.h. */
#include <assert.h>
#include <bsd/sys/queue.h>
#include <errno.h>
#include <ev.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "access.h"
#include "ask.h"
#include "clients.h"
#include "conn.h"
#include "httpd.h"
#include "common/base/limits.h"
#include "common/metrics/metrics.h"
#include "common/data/log.h"
#include "serve.h"
#include "common/base/xmalloc.h"

#define TICK_S 1.0
/* No request is served while more than this waits to be written. */
#define OUT_BYTES_MAX (256 * 1024)
/* Larger bodies are sent without copying them. */
#define BLOB_COPY_MAX (16 * 1024)
/* How long to linger before closing, and how long to wait for the request of a
 * client that has too many connections. */
#define LINGER	  MILLISECONDS(2000)
#define UNREAD	  SECONDS(10) /* see holds_up_others() */
#define LOG_EVERY SECONDS(10)
#define LOG_NAME  "agent.http"
/* How many bytes of pipelined requests are read while an earlier request
 * waits. */
#define AHEAD_BYTES_MAX (64 * 1024)

struct conn {
	TAILQ_ENTRY(conn) link;
	struct conns *conns;   /* lent */
	struct client *client; /* counts the connections of its address; NULL:
				* it has too many */
	ev_io io;
	struct instant active; /* last progress of a request or an answer */
	struct buf in;	       /* read, but not served yet */
	struct intake intake;
	size_t discard; /* bytes of an unwanted body to skip */
	struct buf out; /* still to be sent: its bytes from out_sent on */
	size_t out_sent;
	struct blob *lent; /* its body is sent after `out`; a reference */
	size_t lent_sent;
	struct waiter waiter;
	struct access access;
	void (*on_close)(void *arg); /* of conn_stream() or conn_own() */
	void *on_close_arg;
	void (*on_event)(void *arg); /* of conn_own() */
	struct chunk_flow flow;	     /* of a body that is taken in pieces */
	uint64_t flow_left; /* bytes still to come, if it is not chunked */
	bool is_flowing;
	bool is_flow_chunked;
	/* State of the request that is being served: */
	struct instant begun;
	struct metric *timed;			 /* lent; NULL: not measured */
	const struct counted_endpoint *endpoint; /* lent, or NULL */
	bool is_http10;
	bool keeps_alive;
	bool is_waiting;
	bool is_watching; /* awaits a change; ends if the client closes */
	/* State of the connection: */
	bool is_stream;
	bool is_last;	   /* closes when all is written */
	bool is_lingering; /* all is written; skips what still comes */
	bool has_eof;
	bool is_serving;    /* inside conn_serve() */
	bool may_have_more; /* bytes of an answered request may still come */
};

struct conns {
	struct httpd *httpd; /* lent */
	const struct conn_callbacks *callbacks;
	struct clients *clients;
	TAILQ_HEAD(, conn) all;
	size_t count;
	size_t refusals; /* connections whose `client` is NULL */
	struct instant refusal_logged;
	struct instant shortage_logged;
	ev_timer tick; /* runs while there are connections */
};

static void conn_free(struct conn *);
static void conn_go_on(struct conn *);

static struct ev_loop *
loop_of(const struct conn *c)
{
	return (c->conns->httpd->daemon->loop);
}

size_t
conns_count(const struct conns *all)
{
	return (all->count);
}

struct waiter *
conn_waiter(struct conn *c)
{
	return (&c->waiter);
}

struct conn *
waiter_conn(struct waiter *w)
{
	return (
	    (struct conn *)(void *)((char *)w - offsetof(struct conn, waiter)));
}

/* --- Time. --- */

static size_t
out_size(const struct conn *c)
{
	size_t size = c->out.size - c->out_sent;

	if (c->lent != NULL)
		size += c->lent->size - c->lent_sent;
	return (size);
}

/* Returns whether the connection is waiting for its client to send a request,
 * finish one, or read an answer. */
static bool
waits_for_client(const struct conn *c)
{
	return (out_size(c) > 0 || c->is_flowing || c->is_lingering ||
		(!c->is_waiting && !c->is_stream));
}

/* --- Writing. --- */

static void
io_want(struct conn *c, int events)
{
	if (c->io.events == events && ev_is_active(&c->io))
		return;
	ev_io_stop(loop_of(c), &c->io);
	ev_io_modify(&c->io, events);
	if (events != 0)
		ev_io_start(loop_of(c), &c->io);
}

static void
sent(struct conn *c, size_t size)
{
	size_t first = c->out.size - c->out_sent;

	if (size < first) {
		c->out_sent += size;
		return;
	}
	c->out_sent = 0;
	buf_deinit(&c->out);
	if (c->lent == NULL)
		return;
	c->lent_sent += size - first;
	if (c->lent_sent == c->lent->size) {
		blob_release(c->lent);
		c->lent = NULL;
	}
}

/* Write with one system call. Returns false if the connection is broken. */
static bool
out_write(struct conn *c)
{
	struct iovec parts[2] = { { .iov_base = c->out.data + c->out_sent,
	    .iov_len = c->out.size - c->out_sent } };
	struct msghdr message = { .msg_iov = parts, .msg_iovlen = 1 };
	ssize_t size;

	if (c->lent == NULL)
		size = send(c->io.fd, parts[0].iov_base, parts[0].iov_len,
		    MSG_NOSIGNAL);
	else {
		parts[1].iov_base = c->lent->data + c->lent_sent;
		parts[1].iov_len = c->lent->size - c->lent_sent;
		message.msg_iovlen = 2;
		size = sendmsg(c->io.fd, &message, MSG_NOSIGNAL);
	}
	if (size < 0)
		return (errno == EAGAIN || errno == EINTR);
	c->active = instant_now();
	sent(c, (size_t)size);
	return (true);
}

struct slice
conn_address(const struct conn *c)
{
	return (client_address(c->client));
}

void
conn_begin(struct conn *c, const struct head *head, bool keeps_alive)
{
	c->is_http10 = head->is_http10;
	c->keeps_alive = keeps_alive;
	c->may_have_more =
	    head->transfer_encoding_count > 0 || head->content_length > 0;
}

void
conn_measure(struct conn *c, struct metric *timed,
    const struct counted_endpoint *endpoint)
{
	c->begun = instant_now();
	c->timed = timed;
	c->endpoint = endpoint;
}

/* The request is answered: record how long it took. */
static void
measured(struct conn *c)
{
	if (c->timed != NULL)
		metric_add(c->timed, milliseconds_since(c->begun));
	c->timed = NULL;
}

/* Append the answer's head, with the version, date and Connection header of
 * this connection. */
static void
head_put(struct conn *c, const struct blob *blob, const char *contact)
{
	struct buf *out = &c->out;
	size_t at = out->size, rest = 0;

	if (contact != NULL && blob->contact_at > 0) {
		buf_put(out, blob->data, blob->contact_at);
		buf_put_text(out, contact);
		rest = blob->contact_at + blob->contact_size;
	}
	buf_put(out, blob->data + rest, blob->head_size - rest);
	/* Counted from the end, since X-Consul-Lastcontact may have grown. */
	memcpy(out->data + out->size - (blob->head_size - blob->date_at),
	    httpd_date(c->conns->httpd), DATE_BYTES);
	if (c->is_http10)
		out->data[at + 7] = '0';
	/* Connection is only sent if it differs from the version's default. */
	if (c->keeps_alive != c->is_http10)
		return;
	out->size -= 2;
	buf_put_text(out, c->keeps_alive ? "Connection: keep-alive\r\n\r\n"
					 : "Connection: close\r\n\r\n");
}

static void
blob_put(struct conn *c, struct blob *blob, const char *contact)
{
	size_t body_size = blob->size - blob->head_size;

	assert(c->lent == NULL);
	buf_reserve(&c->out, blob->head_size + 64 +
				 (body_size <= BLOB_COPY_MAX ? body_size : 0));
	head_put(c, blob, contact);
	if (body_size <= BLOB_COPY_MAX)
		buf_put(&c->out, blob->data + blob->head_size, body_size);
	else {
		blob->references++;
		c->lent = blob;
		c->lent_sent = blob->head_size;
	}
	c->is_last |= !c->keeps_alive;
	if (c->endpoint != NULL)
		c->conns->callbacks->answered(c->endpoint, blob);
	c->endpoint = NULL;
	if (!c->is_stream)
		measured(c);
	access_end(&c->access, c->io.fd);
}

void
conn_send(struct conn *c, struct blob *blob)
{
	blob_put(c, blob, NULL);
}

void
conn_send_stale(struct conn *c, struct blob *blob, struct duration contact)
{
	char ms[24];

	snprintf(ms, sizeof(ms), "%lld", (long long)(contact.ns / 1000000));
	blob_put(c, blob, ms);
}

void
conn_log_begin(struct conn *c, const struct head *head)
{
	access_begin(&c->access, head);
}

void
conn_log_error(const struct conn *c, struct slice why)
{
	access_error(&c->access, c->io.fd, why);
}

/* Refuse a malformed request. Go's server sends such answers without Date, and
 * closes the connection. */
static void
refuse(struct conn *c, enum refusal refusal)
{
	buf_printf(&c->out,
	    "HTTP/1.1 %s\r\nContent-Type: text/plain; charset=utf-8\r\n"
	    "Connection: close\r\n\r\n%s",
	    refusal_status(refusal), refusal_text(refusal));
	c->is_last = c->may_have_more = true;
}

/* Answer a client that has too many connections. */
static void
refuse_client(struct conn *c)
{
	char text[128];
	int size = snprintf(text, sizeof(text),
	    "Too many connections from this address: "
	    "limits.http_max_conns_per_client is %u\n",
	    c->conns->httpd->policy.connections_max);

	buf_printf(&c->out,
	    "HTTP/1.1 429 Too Many Requests\r\nContent-Type: text/plain\r\n"
	    "Content-Length: %d\r\nConnection: close\r\n\r\n%s",
	    size, text);
	c->is_last = c->may_have_more = true;
}

/* --- Serving. --- */

static bool
may_serve(const struct conn *c)
{
	return (!c->is_waiting && !c->is_last && !c->is_stream &&
		c->lent == NULL && out_size(c) < OUT_BYTES_MAX);
}

/* Serve the complete requests at the front. Returns how many bytes were
 * taken. */
static size_t
requests_take(struct conn *c, struct slice bytes)
{
	struct served served;
	size_t at = 0;

	while (at < bytes.size && may_serve(c)) {
		if (c->discard > 0) {
			size_t size = bytes.size - at;

			size = size < c->discard ? size : c->discard;
			c->discard -= size;
			at += size;
			continue;
		}
		c->conns->callbacks->serve(c->conns->httpd, c, &c->intake,
		    slice_tail(bytes, at), &served);
		if (served.refusal != REFUSAL_NONE) {
			refuse(c, served.refusal);
			return (bytes.size);
		}
		if (served.wants_continue) {
			buf_put_text(&c->out, "HTTP/1.1 100 Continue\r\n\r\n");
			c->intake.has_continued = true;
		}
		if (served.taken == 0)
			break;
		at += served.taken;
		c->active = instant_now();
		c->discard = served.discard;
		c->intake = (struct intake){ 0 };
	}
	return (at);
}

/* Serve the requests in `bytes`, which is c->in or, if that is empty, what has
 * just been read. */
static void
conn_serve(struct conn *c, struct slice bytes)
{
	bool is_buffered = c->in.size > 0;
	size_t taken;

	c->is_serving = true;
	taken = requests_take(c, bytes);
	c->is_serving = false;
	if (!is_buffered)
		buf_put_slice(&c->in, slice_tail(bytes, taken));
	else if (taken == c->in.size)
		buf_deinit(&c->in);
	else
		buf_drop_front(&c->in, taken);
}

/* Close our side, and skip what the client still sends. If the socket were
 * closed now, those bytes would trigger a TCP reset, and the client might lose
 * our last answer. */
static void
linger(struct conn *c)
{
	if (c->has_eof || !c->may_have_more ||
	    shutdown(c->io.fd, SHUT_WR) != 0) {
		conn_free(c);
		return;
	}
	c->is_lingering = true;
	c->active = instant_now();
	buf_deinit(&c->in);
	io_want(c, EV_READ);
}

static int
events_wanted(const struct conn *c)
{
	int events = 0;

	if (out_size(c) > 0)
		events |= EV_WRITE;
	if (!c->has_eof && (may_serve(c) || c->in.size < AHEAD_BYTES_MAX))
		events |= EV_READ;
	return (events);
}

/* After serving or writing: write what is left, serve what has come, and wait
 * for the next event. The connection may be freed afterwards. */
static void
conn_settle(struct conn *c)
{
	for (;;) {
		size_t before = c->in.size;

		if (out_size(c) > 0 && !out_write(c)) {
			conn_free(c);
			return;
		}
		if (before == 0 || out_size(c) > 0 || !may_serve(c))
			break;
		conn_serve(c, buf_slice(&c->in));
		if (c->in.size == before && out_size(c) == 0)
			break;
	}
	if (out_size(c) == 0 && c->is_last && !c->is_stream) {
		linger(c);
		return;
	}
	if (c->has_eof && out_size(c) == 0 && !c->is_waiting) {
		conn_free(c);
		return;
	}
	io_want(c, events_wanted(c));
	if (c->is_stream && c->on_event != NULL && out_size(c) == 0)
		c->on_event(c->on_close_arg);
}

void
conn_wait(struct conn *c)
{
	c->is_waiting = true;
}

bool
conn_is_waiting(const struct conn *c)
{
	return (c->is_waiting);
}

/* The handler has finished with the connection. The rest of a body would be
 * taken for the next request, so it is skipped or, if it is long, the
 * connection closes. */
static void
conn_disown(struct conn *c)
{
	c->on_event = c->on_close = NULL;
	c->is_watching = false;
	if (c->is_flowing && !c->is_flow_chunked &&
	    c->flow_left <= HTTP_DISCARD_BYTES_MAX)
		c->discard = (size_t)c->flow_left;
	else if (c->is_flowing)
		c->keeps_alive = false;
	c->is_flowing = false;
}

static void
conn_go_on(struct conn *c)
{
	c->is_waiting = false;
	conn_settle(c);
}

void
conn_finish(struct conn *c, struct blob *blob)
{
	assert(c->is_waiting);
	assert(!c->is_serving);
	conn_disown(c);
	conn_send(c, blob);
	conn_go_on(c);
}

/* --- Streams. --- */

void
conn_stream(struct conn *c, void (*on_close)(void *arg), void *arg)
{
	c->is_stream = true;
	c->on_close = on_close;
	c->on_close_arg = arg;
}

bool
conn_chunk(struct conn *c, struct slice data)
{
	assert(c->is_stream);
	if (out_size(c) > OUT_BYTES_MAX)
		return (false);
	if (!c->is_http10)
		buf_printf(&c->out, "%zx\r\n", data.size);
	buf_put_slice(&c->out, data);
	if (!c->is_http10)
		buf_put_text(&c->out, "\r\n");
	/* Written when the socket is ready, since writing now could free the
	 * connection under the caller. */
	io_want(c, c->io.events | EV_WRITE);
	return (true);
}

void
conn_own(struct conn *c, void (*on_event)(void *arg),
    void (*on_close)(void *arg), void *arg)
{
	conn_wait(c);
	c->on_event = on_event;
	c->on_close = on_close;
	c->on_close_arg = arg;
}

void
conn_watch(struct conn *c)
{
	assert(c->is_waiting);
	c->is_watching = true;
}

void
conn_stream_begin(struct conn *c, struct blob *head)
{
	assert(c->is_waiting);
	c->is_waiting = false;
	c->is_stream = true;
	conn_send(c, head);
	io_want(c, c->io.events | EV_WRITE);
}

void
conn_stream_end(struct conn *c)
{
	assert(c->is_stream);
	conn_disown(c);
	measured(c);
	c->is_stream = false;
	if (!c->is_http10)
		buf_put_text(&c->out, "0\r\n\r\n");
	c->is_last |= c->is_http10;
	conn_settle(c);
}

void
conn_abort(struct conn *c)
{
	conn_disown(c);
	conn_free(c);
}

/* --- Bodies that are taken as they come. --- */

void
conn_body_begin(struct conn *c, const struct head *head)
{
	c->is_flowing = true;
	c->is_flow_chunked = head->is_chunked;
	c->flow = (struct chunk_flow){ 0 };
	c->flow_left = head->content_length;
}

void
conn_body_leave(struct conn *c)
{
	c->is_flowing = false;
}

/* Returns how many of `bytes` were taken. */
static size_t
flow_take(struct conn *c, struct slice bytes, struct slice *data)
{
	size_t size = bytes.size;

	if (c->is_flow_chunked)
		return (chunks_flow(&c->flow, bytes, data));
	if (size > c->flow_left)
		size = (size_t)c->flow_left;
	*data = slice_head(bytes, size);
	c->flow_left -= size;
	return (size);
}

static bool
flow_is_over(const struct conn *c)
{
	return (
	    c->is_flow_chunked ? c->flow.at == FLOW_OVER : c->flow_left == 0);
}

enum conn_body
conn_body(struct conn *c, size_t most, struct buf *out)
{
	size_t at = 0, size;
	struct slice data;

	while (c->is_flowing && out->size < most) {
		size = flow_take(c, slice_tail(buf_slice(&c->in), at), &data);
		buf_put_slice(out, data);
		at += size;
		if (flow_is_over(c))
			c->is_flowing = false;
		if (size == 0)
			break;
	}
	buf_drop_front(&c->in, at);
	if (at > 0)
		c->active = instant_now();
	io_want(c, events_wanted(c));
	if (!c->is_flowing)
		return (CONN_BODY_OVER);
	return (c->flow.why != NULL || (c->has_eof && out->size == 0)
		    ? CONN_BODY_BROKEN
		    : CONN_BODY_MORE);
}

/* --- Reading. --- */

/* The client has closed, or half closed, its end. */
static void
on_eof(struct conn *c)
{
	c->has_eof = true;
	/* End a blocking read, which nobody waits for. Other requests are
	 * answered, since a client may close its half early (RFC 7230 6.6). */
	if (c->is_flowing && c->on_event != NULL) {
		io_want(c, events_wanted(c));
		c->on_event(c->on_close_arg);
		return;
	}
	if (c->is_stream || c->is_lingering || c->is_watching ||
	    (c->is_waiting && c->conns->callbacks->is_watch(&c->waiter)))
		conn_free(c);
	else
		conn_settle(c);
}

static void
on_bytes(struct conn *c, struct slice bytes)
{
	bool was_flowing = c->is_flowing;

	if (c->client == NULL && !c->is_last)
		refuse_client(c);
	else if (may_serve(c))
		conn_serve(c, bytes);
	else if (c->in.size == 0)
		buf_put_slice(&c->in, bytes);
	if (was_flowing) {
		io_want(c, events_wanted(c));
		c->on_event(c->on_close_arg);
		return;
	}
	if (out_size(c) > 0 || c->is_last) {
		conn_settle(c);
		return;
	}
	io_want(c, events_wanted(c));
}

static void
on_readable(struct conn *c)
{
	uint8_t *to = c->conns->httpd->read_buffer;
	size_t room = HTTPD_READ_BYTES;
	ssize_t size;

	if (c->in.size > 0) {
		if (c->intake.needed > c->in.size)
			buf_reserve(&c->in, c->intake.needed - c->in.size);
		else
			buf_reserve(&c->in, HTTPD_READ_BYTES / 4);
		to = c->in.data + c->in.size;
		room = c->in.capacity - c->in.size;
	}
	size = recv(c->io.fd, to, room, 0);
	if (size < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (size < 0)
		conn_free(c);
	else if (size == 0)
		on_eof(c);
	else if (c->is_lingering)
		return;
	else if (c->in.size > 0) {
		c->in.size += (size_t)size;
		on_bytes(c, buf_slice(&c->in));
	} else
		on_bytes(c, slice(to, (size_t)size));
}

static void
on_io(struct ev_loop *loop, ev_io *w, int events)
{
	struct conn *c = w->data;

	(void)loop;
	if (events & EV_WRITE)
		conn_settle(c);
	else if (events & EV_READ)
		on_readable(c);
}

/* --- Opening and closing connections. --- */

static void
conn_free(struct conn *c)
{
	struct conns *all = c->conns;

	assert(!c->is_serving);
	all->callbacks->forget(&c->waiter);
	if (c->on_close != NULL)
		c->on_close(c->on_close_arg);
	ev_io_stop(loop_of(c), &c->io);
	close(c->io.fd);
	clients_leave(all->clients, c->client);
	TAILQ_REMOVE(&all->all, c, link);
	all->refusals -= c->client == NULL;
	if (--all->count == 0)
		ev_timer_stop(loop_of(c), &all->tick);
	buf_deinit(&c->in);
	buf_deinit(&c->out);
	access_deinit(&c->access);
	blob_release(c->lent);
	free(c);
}

static void
conn_new(struct conns *all, int fd, struct client *client)
{
	struct conn *c = xcalloc(1, sizeof(*c));

	c->conns = all;
	c->client = client;
	ev_io_init(&c->io, on_io, fd, EV_READ);
	c->io.data = c;
	ev_io_start(loop_of(c), &c->io);
	c->active = instant_now();
	TAILQ_INSERT_HEAD(&all->all, c, link);
	if (all->count++ == 0)
		ev_timer_again(loop_of(c), &all->tick);
	all->refusals += client == NULL;
}

/* Returns the connection that has waited for its client longest, or NULL. With
 * `has_input`, a part of a request must have come. */
static struct conn *
stalled_find(struct conns *all, bool has_input)
{
	struct conn *c, *longest = NULL;

	TAILQ_FOREACH(c, &all->all, link)
		/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): was unlinked */
		if (waits_for_client(c) && (!has_input || c->in.size > 0) &&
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
	struct conn *stalled = stalled_find(all, false);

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
	return (c->lent != NULL && blobs_size() >= IPC_BACKLOG_HUGE_BYTES &&
		instant_since(now, c->active).ns > UNREAD.ns);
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
	for (c = TAILQ_FIRST(&all->all); c != NULL; c = next) {
		next = TAILQ_NEXT(c, link);
		incomplete += c->in.size;
		if (holds_up_others(c, now) ||
		    ((c->is_lingering || c->client == NULL) &&
			instant_since(now, c->active).ns > LINGER.ns))
			conn_free(c);
	}
	while (incomplete > HTTP_INCOMPLETE_BYTES_MAX &&
	       (c = stalled_find(all, true)) != NULL) {
		incomplete -= c->in.size;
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
conns_add(struct conns *all, int fd, const struct sockaddr_storage *from)
{
	struct client *client = clients_enter(all->clients, from);

	if (client == NULL)
		refusal_log(all, fd);
	if (client == NULL && all->refusals >= HTTP_REFUSALS_MAX)
		close(fd);
	else
		conn_new(all, fd, client);
}

struct conns *
conns_new(struct httpd *h, const struct conn_callbacks *callbacks)
{
	struct conns *all = xcalloc(1, sizeof(*all));

	all->httpd = h;
	all->callbacks = callbacks;
	all->clients = clients_new(&h->policy.connections_max);
	TAILQ_INIT(&all->all);
	ev_timer_init(&all->tick, on_tick, TICK_S, TICK_S);
	all->tick.data = all;
	return (all);
}
