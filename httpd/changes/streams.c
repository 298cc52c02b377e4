/* Clients that follow changes; see streams.h. */
#include <assert.h>
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "common/ipc/mark.h"
#include "common/metrics/metrics.h"
#include "common/model/errors.h"
#include "feed.h"
#include "httpd/conn/conn.h"
#include "httpd/httpd.h"
#include "httpd/readers/readers.h"
#include "httpd/request.h"
#include "streams.h"

#define HEARTBEAT_S 15.0
#define STALL_S 5.0 /* from the first failed call; longer than an election */
/* A turn of the event loop writes about this much, which takes milliseconds. A
 * system call counts as a number of bytes. */
#define TURN_BYTES ((size_t)4 * 1024 * 1024)
#define CALL_BYTES 2048
/* Asks proxies to pass each change on at once. */
#define UNBUFFERED "Cache-Control: no-store\r\nX-Accel-Buffering: no\r\n"

enum stream_state {
	STREAM_READING, /* waits for the feed */
	STREAM_DUE,	/* waits for its turn */
	STREAM_WRITING, /* waits for its client */
};

struct stream {
	struct feed_reader reader; /* first, for on_read() */
	struct streams *all;	   /* lent */
	enum stream_state state;
	TAILQ_ENTRY(stream) link; /* while it is due */
	ev_timer heartbeat;
	ev_timer outage; /* runs while the feed retries */
	bool is_stalled;
	struct visitor visitor;
};

struct streams {
	struct httpd *httpd; /* lent */
	struct feed *feed;
	size_t count;
	TAILQ_HEAD(, stream) due;
};

static void
stream_free(void *arg)
{
	struct stream *s = arg;
	struct streams *all = s->all;

	if (s->state == STREAM_DUE)
		TAILQ_REMOVE(&all->due, s, link);
	ev_timer_stop(all->httpd->daemon->loop, &s->heartbeat);
	ev_timer_stop(all->httpd->daemon->loop, &s->outage);
	feed_leave(&s->reader);
	readers_stream_end(all->httpd, &s->visitor);
	free(s);
	metrics_add(METRIC_changes_streams, (double)--all->count);
}

static void
stream_read(struct stream *s)
{
	s->state = STREAM_READING;
	feed_read(&s->reader);
}

/* The last page has been written. */
static void
stream_continue(struct stream *s)
{
	reads_advance(&s->visitor,
	    (struct read_result){
		.index = s->reader.told, .is_filtered = s->reader.is_filtered },
	    instant_now());
	stream_read(s);
}

static void
on_written(void *arg)
{
	struct stream *s = arg;

	if (s->state == STREAM_WRITING)
		stream_continue(s);
}

static void
on_heartbeat(struct ev_loop *, ev_timer *timer, int)
{
	struct stream *s = timer->data;

	if (s->state != STREAM_WRITING && !s->is_stalled)
		(void)conn_chunk(s->reader.conn,
		    change_text_heartbeat(s->reader.form.format));
}

/* --- Beginning and end. --- */

static void
stream_begin(struct stream *s)
{
	struct httpd *h = s->all->httpd;
	struct response out = { .status = 200, .is_stream = true };
	struct render_options options = {};
	struct blob *head;

	out.content_type = s->reader.form.format == CHANGE_EVENTS
			       ? SLICE("text/event-stream")
			       : SLICE("application/x-ndjson");
	buf_reset(&h->scratch);
	buf_put_text(&h->scratch, UNBUFFERED);
	buf_put_slice(&h->scratch, policy_api_headers(&h->policy));
	options.extra_headers = buf_slice(&h->scratch);
	head = blob_new(&out, &options);
	conn_limit_backlog(s->reader.conn);
	conn_stream_begin(s->reader.conn, head);
	blob_release(head);
	ev_timer_start(h->daemon->loop, &s->heartbeat);
}

/* Answer with an error instead of a stream. */
static void
stream_refuse(struct stream *s, int status, struct slice why)
{
	struct conn *conn = s->reader.conn;
	struct response out = { .is_api = true };
	struct render_options options = {};
	struct blob *blob;

	options.extra_headers = policy_api_headers(&s->all->httpd->policy);
	out.acl_reason = mark_take_reason(&why);
	out.retry_after = error_retry_after(why);
	response_text_slice(
	    &out, status, out.retry_after.size > 0 ? error_cause(why) : why);
	blob = blob_new(&out, &options);
	conn_log_error(conn, why);
	stream_free(s);
	conn_finish(conn, blob);
	blob_release(blob);
}

static void
stream_say(struct stream *s, const char *kind, struct slice why)
{
	struct buf text = {};

	change_text_trouble(&text, s->reader.form.format, kind, why);
	(void)conn_chunk(s->reader.conn, buf_slice(&text));
	buf_deinit(&text);
}

static void
stream_end(struct stream *s, struct slice why)
{
	struct conn *conn = s->reader.conn;

	conn_log_error(conn, why);
	stream_free(s);
	conn_stream_end(conn);
}

/* End between two pages, from where the client can resume. */
static void
on_hurry(void *arg)
{
	struct stream *s = arg;
	struct conn *conn = s->reader.conn;

	if (conn_is_waiting(conn) || s->state == STREAM_WRITING)
		return;
	stream_free(s);
	conn_stream_end(conn);
}

/* --- Outages. --- */

static void
on_outage(struct ev_loop *, ev_timer *timer, int)
{
	struct stream *s = timer->data;
	struct slice why;

	assert(s->state == STREAM_READING);
	(void)feed_error(&s->reader, &why);
	if (s->reader.form.has_progress)
		stream_say(s, "stalled", why);
	else if (!s->is_stalled)
		conn_log_error(s->reader.conn, why);
	s->is_stalled = true;
}

/* A client without the head of an answer knows that it is not following. */
static void
on_delay(struct feed_reader *reader)
{
	struct stream *s = (struct stream *)reader;

	if (ev_is_active(&s->outage) || conn_is_waiting(reader->conn))
		return;
	ev_timer_set(&s->outage, STALL_S, HEARTBEAT_S);
	ev_timer_start(s->all->httpd->daemon->loop, &s->outage);
}

/* --- Taking turns. --- */

/* Write what the feed has given. The stream may be freed afterwards. */
static void
stream_write(struct stream *s)
{
	struct blob *text = s->reader.text;
	bool has_head = !conn_is_waiting(s->reader.conn);
	struct slice why;
	int status = feed_error(&s->reader, &why);

	s->state = STREAM_WRITING;
	if (status != 0 && !has_head) {
		stream_refuse(s, status, why);
		return;
	}
	if (status != 0) {
		(void)mark_take_reason(&why);
		stream_say(s, "error", why);
		stream_end(s, why);
		return;
	}
	if (!has_head)
		stream_begin(s);
	s->reader.text = NULL;
	if (text != NULL)
		conn_push(s->reader.conn, text);
	else
		stream_continue(s);
}

void
streams_turn(struct streams *all)
{
	size_t size = 0;
	struct stream *s;

	while (size < TURN_BYTES && (s = TAILQ_FIRST(&all->due)) != NULL) {
		size += CALL_BYTES;
		/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): was unlinked */
		if (s->reader.text != NULL)
			size += s->reader.text->size;
		TAILQ_REMOVE(&all->due, s, link);
		stream_write(s);
	}
	if (!TAILQ_EMPTY(&all->due))
		daemon_turn_again(all->httpd->daemon);
}

static void
on_read(struct feed_reader *reader)
{
	struct stream *s = (struct stream *)reader;

	assert(s->state == STREAM_READING);
	ev_timer_stop(s->all->httpd->daemon->loop, &s->outage);
	s->is_stalled = false;
	s->state = STREAM_DUE;
	TAILQ_INSERT_TAIL(&s->all->due, s, link);
	daemon_turn_again(s->all->httpd->daemon);
}

struct streams *
streams_new(struct httpd *h)
{
	struct streams *all = xcalloc(1, sizeof(*all));

	all->httpd = h;
	all->feed = feed_new(h, on_read, on_delay);
	TAILQ_INIT(&all->due);
	return (all);
}

void
streams_add(const struct request *r, const struct changes_request *request,
    struct change_form form, bool has_begun)
{
	struct streams *all = r->httpd->streams;
	struct conn *conn = r->conn;
	struct stream *s = xcalloc(1, sizeof(*s));

	s->all = all;
	s->reader.conn = conn;
	s->reader.form = form;
	ev_timer_init(&s->heartbeat, on_heartbeat, HEARTBEAT_S, HEARTBEAT_S);
	s->heartbeat.data = s;
	ev_timer_init(&s->outage, on_outage, 0, 0);
	s->outage.data = s;
	conn_own(conn, on_written, stream_free, s);
	conn_watch(conn, on_hurry);
	conn_allow_move(conn);
	readers_stream_begin(r, request, &s->visitor);
	feed_join(all->feed, &s->reader, request, has_begun);
	stream_read(s);
	metrics_add(METRIC_changes_streams, (double)++all->count);
}
