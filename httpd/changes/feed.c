/* Pages of changes, shared by their readers; see feed.h. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/xmalloc.h"
#include "common/codec/secret.h"
#include "common/hash/hash.h"
#include "common/ipc/longpoll.h"
#include "common/metrics/metrics.h"
#include "common/model/errors.h"
#include "common/model/outage_texts.h"
#include "feed.h"
#include "feed_topic.h"
#include "httpd/ask/ask.h"
#include "httpd/conn/conn.h"
#include "httpd/httpd.h"

#define FEED_KEPT_BYTES_MAX ((size_t)8 * 1024 * 1024)
/* How long a server holds a call, and when a silent server is given up. */
#define WAIT	      SECONDS(15)
#define WAIT_DEADLINE SECONDS(20)
/* The same for a first call or a retry. A retry must not wait for changes,
 * since only its answer shows that the servers are back. */
#define PROBE	       MILLISECONDS(1)
#define PROBE_DEADLINE SECONDS(30)

#define NOT_OFFERED \
	"/v1/changes is not available, because the servers run Consul"

struct page {
	struct idmap_node node; /* node.id: the hash of topic, place and form */
	struct feed *feed;	/* lent */
	unsigned references;	/* of readers and earlier pages */
	struct topic *topic;	/* a reference */
	struct topic_place place;
	struct change_form form;
	bool has_chunks;
	bool is_open; /* other chains may find it */
	bool may_retry;
	/* Until it is answered: */
	TAILQ_HEAD(, feed_reader) waiting;
	struct longpoll poll;
	/* Afterwards: */
	struct page *next; /* a reference */
	struct blob *text; /* a reference, or NULL */
	uint64_t told;	   /* see struct feed_reader */
	bool is_filtered;  /* likewise */
	TAILQ_ENTRY(page) link;
	/* If it has failed: */
	int status; /* 0 if it is retried */
	struct buf why;
};

struct feed {
	struct httpd *httpd; /* lent */
	feed_fn *on_read, *on_delay;
	struct idmap topics;
	/* Only unanswered pages are open, so no chain can become a circle. */
	struct idmap open;
	uint64_t seed;
	TAILQ_HEAD(, page) kept; /* answered pages, the oldest first */
	size_t kept_size;
};

struct feed *
feed_new(struct httpd *h, feed_fn *on_read, feed_fn *on_delay)
{
	struct feed *f = xcalloc(1, sizeof(*f));

	f->httpd = h;
	f->on_read = on_read;
	f->on_delay = on_delay;
	idmap_init(&f->topics);
	f->seed = hash_seed();
	idmap_init(&f->open);
	TAILQ_INIT(&f->kept);
	return (f);
}

/* --- Calls. A page has one, or waits to retry, while a reader waits. --- */

static void
page_fail(struct page *p, int status, struct slice why)
{
	p->status = status;
	buf_reset(&p->why);
	buf_put_slice(&p->why, why);
}

/* Tell the readers that the call has failed, and will be repeated. */
static void
page_delay(struct page *p, struct slice why)
{
	struct feed_reader *r;

	page_fail(p, 0, why);
	TAILQ_FOREACH(r, &p->waiting, link)
		p->feed->on_delay(r);
	metrics_add(METRIC_changes_retries, 1);
}

static void
page_ask(void *arg)
{
	struct page *p = arg;
	struct buf request = {};
	bool may_wait;

	if (p->poll.is_repeated)
		page_delay(p, slice_of_text(err_text(ERR_PEER_GONE)));
	may_wait = p->place.cursor.size > 0 && p->why.size == 0;
	topic_put_request(
	    p->topic, &p->place, may_wait ? WAIT : PROBE, &request);
	p->poll.ask_id = ask_for(p->feed->httpd, TAILQ_FIRST(&p->waiting)->conn,
	    METHOD_Changes_Read, buf_slice(&request),
	    may_wait ? WAIT_DEADLINE : PROBE_DEADLINE, longpoll_done, &p->poll);
	secret_wipe(&request);
	metrics_add(METRIC_changes_reads, 1);
}

/* --- Chains. --- */

static struct page *
page_new(struct feed *f, struct change_form form, bool has_chunks)
{
	struct page *p = xcalloc(1, sizeof(*p));

	p->feed = f;
	p->references = 1;
	p->form = form;
	p->has_chunks = has_chunks;
	p->may_retry = true;
	TAILQ_INIT(&p->waiting);
	return (p);
}

static size_t
page_size(const struct page *p)
{
	return (sizeof(*p) + p->place.cursor.capacity +
		p->place.history.capacity +
		(p->text != NULL ? p->text->size : 0));
}

static void
page_close(struct page *p)
{
	if (p->is_open)
		idmap_take(&p->feed->open, p->node.id);
	p->is_open = false;
}

/* Drop a page's answer. Returns its reference to the next page, or NULL. */
static struct page *
page_forget(struct page *p)
{
	struct page *next = p->next;

	if (next == NULL)
		return (NULL);
	TAILQ_REMOVE(&p->feed->kept, p, link);
	p->feed->kept_size -= page_size(p);
	blob_release(p->text);
	p->text = NULL;
	p->next = NULL;
	return (next);
}

static void
page_release(struct page *p)
{
	while (p != NULL && --p->references == 0) {
		struct page *next = page_forget(p);

		assert(TAILQ_EMPTY(&p->waiting));
		page_close(p);
		topic_release(&p->feed->topics, p->topic);
		buf_deinit(&p->place.cursor);
		buf_deinit(&p->place.history);
		buf_deinit(&p->why);
		free(p);
		p = next;
	}
}

static bool
page_asks_as(const struct page *a, const struct page *b)
{
	return (a->topic == b->topic &&
		slice_equal(
		    buf_slice(&a->place.cursor), buf_slice(&b->place.cursor)) &&
		slice_equal(buf_slice(&a->place.history),
		    buf_slice(&b->place.history)));
}

/* Open a new page, or exchange it for an equal one that is open. Equal requests
 * in different forms never have the same id. */
static struct page *
page_share(struct page *p)
{
	struct feed *f = p->feed;
	unsigned form = 32U * p->form.format + 16U * p->form.has_past +
			8U * p->form.has_progress + 4U * p->form.is_ready +
			2U * p->form.is_history_told + p->has_chunks;
	struct page *found;

	p->node.id = p->topic->node.id +
		     hash_bytes(f->seed, buf_slice(&p->place.cursor)) + form;
	found = idmap_get(&f->open, p->node.id);
	if (found == NULL) {
		idmap_put(&f->open, &p->node);
		p->is_open = true;
	}
	if (found == NULL || !page_asks_as(found, p))
		return (p);
	page_release(p);
	found->references++;
	return (found);
}

/* --- Answers. --- */

static uint64_t
told_by(const struct changes_reply *reply)
{
	if (!reply->is_partial)
		return (reply->meta.index);
	return (reply->is_initial || reply->meta.index == 0
		    ? 0
		    : reply->meta.index - 1);
}

/* Give the page its text and the page after it. Returns false if the reply is
 * malformed. */
static bool
page_fill(struct page *p, struct slice body)
{
	struct feed *f = p->feed;
	struct arena *arena = &f->httpd->arena;
	struct buf *text = &f->httpd->scratch;
	struct changes_reply reply = {};
	struct page *next;

	arena_reset(arena);
	if (type_decode_all(&changes_reply_type, body, arena, &reply) != ERR_OK)
		return (false);
	if (reply.reset.size > 0)
		metrics_add(METRIC_changes_resets, 1);
	reply.history =
	    change_history_after(&reply, buf_slice(&p->place.history));
	next = page_new(f, p->form, p->has_chunks);
	buf_reset(text);
	change_text_reply(text, &next->form, &reply);
	if (text->size > 0)
		p->text = blob_of_piece(buf_slice(text), p->has_chunks);
	p->told = told_by(&reply);
	p->is_filtered = reply.meta.is_filtered;

	next->topic = p->topic;
	next->topic->references++;
	buf_put_slice(&next->place.cursor, reply.cursor);
	buf_put_slice(&next->place.history, reply.history);
	p->next = page_share(next);
	TAILQ_INSERT_TAIL(&f->kept, p, link);
	f->kept_size += page_size(p);
	return (true);
}

/* Returns the HTTP status for a failed call, and in *why the text. */
static int
status_of(const struct answer *answer, struct slice *why)
{
	struct slice text = answer->text;

	if (error_kind(text) == ERROR_BAD_CHANGES) {
		*why = error_cause(text);
		return (400);
	}
	if (error_kind(text) == ERROR_NO_METHOD) {
		*why = SLICE(NOT_OFFERED);
		return (501);
	}
	*why = text;
	return (ask_status(answer->err, text));
}

/* Hand the reader its page's text, and move it on. A reader stays at a page
 * that has failed. */
static void
reader_serve(struct feed_reader *r)
{
	struct page *p = r->page;
	const struct feed *f = p->feed;

	if (p->next != NULL) {
		r->told = p->told;
		r->is_filtered = p->is_filtered;
		r->text = p->text;
		if (r->text != NULL)
			r->text->references++;
		r->page = p->next;
		r->page->references++;
		page_release(p);
	}
	f->on_read(r);
}

/* Serve all that wait. The page may be freed afterwards. */
static void
page_wake(struct page *p)
{
	struct feed_reader *r;

	p->references++;
	while ((r = TAILQ_FIRST(&p->waiting)) != NULL) {
		TAILQ_REMOVE(&p->waiting, r, link);
		r->is_waiting = false;
		reader_serve(r);
	}
	page_release(p);
}

static void
on_answer(void *arg, const struct answer *answer)
{
	struct page *p = arg;
	struct feed *f = p->feed;
	struct slice why = {};
	int status = answer->err == ERR_OK ? 200 : status_of(answer, &why);

	if (p->may_retry && (status == 429 || status == 500)) {
		longpoll_retry(&p->poll);
		page_delay(p, answer->err == ERR_TIMEOUT
				  ? SLICE("the servers do not answer")
				  : why);
		return;
	}
	page_close(p);
	if (status != 200)
		page_fail(p, status, why);
	else if (!page_fill(p, answer->body))
		page_fail(p, 500, SLICE(OUTAGE_BAD_DAEMON_REPLY));
	page_wake(p);
	while (f->kept_size > FEED_KEPT_BYTES_MAX)
		page_release(page_forget(TAILQ_FIRST(&f->kept)));
}

/* --- Readers. --- */

/* The first page is never shared: the answer to an earlier call might lack a
 * write that this client has seen. */
void
feed_join(struct feed *f, struct feed_reader *r,
    const struct changes_request *request, bool has_begun)
{
	r->page = page_new(f, r->form, conn_has_chunks(r->conn));
	r->page->topic =
	    topic_get(&f->topics, f->seed, request, &r->page->place);
	r->page->may_retry = has_begun;
}

void
feed_leave(struct feed_reader *r)
{
	if (r->is_waiting)
		TAILQ_REMOVE(&r->page->waiting, r, link);
	if (TAILQ_EMPTY(&r->page->waiting))
		longpoll_stop(&r->page->poll);
	page_release(r->page);
	blob_release(r->text);
}

void
feed_read(struct feed_reader *r)
{
	static const struct longpoll_kind kind = {
		page_ask, on_answer,
		{ .retry_ms = 50, .retry_max_ms = 1000, .jitter_percent = 25 }
	};
	struct page *p = r->page;

	assert(!r->is_waiting);
	assert(r->text == NULL);
	if (p->next != NULL || p->status != 0) {
		reader_serve(r);
		return;
	}
	r->is_waiting = true;
	TAILQ_INSERT_TAIL(&p->waiting, r, link);
	if (TAILQ_FIRST(&p->waiting) == r)
		longpoll_start(
		    &p->poll, &kind, httpd_catalogd(p->feed->httpd), p);
}

int
feed_error(const struct feed_reader *r, struct slice *why)
{
	*why = buf_slice(&r->page->why);
	return (r->text == NULL ? r->page->status : 0);
}
