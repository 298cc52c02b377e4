/* Reads: cached, shared, blocking; see ask_read.h. */
#include <assert.h>
#include <string.h>

#include "agent_cache.h"
#include "answer.h"
#include "ask_read.h"
#include "common/hash/hash.h"
#include "confirm.h"
#include "common/ipc/ipc_extend.h"
#include "httpd/conn/conn.h"
#include "httpd/httpd.h"
#include "pass.h"

#define WAIT_JITTER 16 /* a random part of 1/16 is added */

/* The front of a cached answer's key. The view's note follows, and then the
 * encoded request without index and wait, which do not change the answer. */
struct key_head {
	render_fn *render;
	uint32_t method;
	uint32_t flags;
	uint64_t note_size;
};

struct read {
	enum method method;
	struct view view;
	struct slice key;
	struct slice wire; /* the request to send */
	uint64_t min_index;
	bool is_consistent; /* a cached answer must be confirmed */
	struct staleness staleness;
};

static struct slice
key_request(const struct read *read)
{
	return (slice_tail(
	    read->key, sizeof(struct key_head) + read->view.note.size));
}

static void
key_make(const struct read *read, const void *request, struct buf *out)
{
	struct key_head head;

	memset(&head, 0, sizeof(head));
	head.render = read->view.render;
	head.method = read->method;
	head.flags = read->view.flags;
	head.note_size = read->view.note.size;
	buf_reset(out);
	buf_put(out, &head, sizeof(head));
	buf_put_slice(out, read->view.note);
	type_encode_any(method_rows[read->method].request, request, out);
}

/* Returns the key of an answer for all tokens that have a pass, in h->scratch.
 */
static struct slice
key_for_passes(struct httpd *h, const struct read *read, void *request,
    struct query_options *options)
{
	struct slice token = options->token;

	options->token = SLICE("");
	key_make(read, request, &h->scratch);
	options->token = token;
	buf_put_u8(&h->scratch, 0); /* sets it apart from that of no token */
	return (buf_slice(&h->scratch));
}

static struct read
read_of(const struct question *q)
{
	return ((struct read){ .method = q->pieces[0].method,
	    .view = q->view,
	    .key = buf_slice(&q->key) });
}

struct slice
question_request(const struct question *q)
{
	const struct read read = read_of(q);

	return (key_request(&read));
}

/* Returns the request of a read, and sets *options to those inside it. */
static void *
key_decode(const struct question *q, struct arena *arena,
    struct query_options **options)
{
	const struct type *type = method_rows[q->pieces[0].method].request;
	char *request = arena_alloc(arena, type->size);
	enum err err =
	    type_decode_all_any(type, question_request(q), arena, request);

	assert(err == ERR_OK); /* as it was for catalogd */
	*options = (void *)(request + q->staleness.options_at);
	return (request);
}

void
question_put_family(const struct question *q, struct buf *out)
{
	struct read read = read_of(q);
	struct query_options *options;
	struct arena arena = {};
	const void *request = key_decode(q, &arena, &options);

	*options = (struct query_options){ .filter = options->filter };
	read.view.flags &= ~(unsigned)(VIEW_STALE | VIEW_CONSISTENT);
	key_make(&read, request, out);
	arena_deinit(&arena);
}

/* Returns whether this answer is cached however large it is. Other watchers may
 * be about to ask for it, and so may others if several callers have asked at
 * once. A stale read should still find it while catalogd does not answer. */
static bool
is_cached_at_once(const struct question *q)
{
	const struct waiter *first = TAILQ_FIRST(&q->waiters);

	return (q->min_index > 0 || (q->view.flags & VIEW_STALE) != 0 ||
		(first != nullptr && TAILQ_NEXT(first, link) != nullptr));
}

void
question_cache(const struct question *q)
{
	struct httpd *h = q->asking->httpd;
	struct read read = read_of(q);
	const struct stamp *stamps = (const void *)q->stamps.data;
	size_t count = q->stamps.size / sizeof(*stamps);

	if (pass_has_come(q)) {
		struct query_options *options;
		struct arena arena = {};
		void *request = key_decode(q, &arena, &options);

		pass_add(q, request, options->token);
		read.key = key_for_passes(h, &read, request, options);
		arena_deinit(&arena);
	}
	/* An answer may be outdated when it arrives, as is that of a key whose
	 * view has ended with its first read. It would only take up memory. */
	if (h->page != NULL &&
	    !answers_stamps_hold(h->page, q->epoch, stamps, count))
		return;
	if (is_cached_at_once(q) ||
	    answers_admit(h->answers, read.key, q->blob, q->index))
		answers_add(h->answers, read.key, q->blob, q->index, q->epoch,
		    stamps, count);
}

/* Returns an open question that this read may share, or NULL. */
static struct question *
question_find(struct asking *a, const struct read *read, uint64_t hash)
{
	struct question *q = a->buckets[hash % QUESTION_BUCKETS];

	if (read->is_consistent && read->min_index > 0)
		return (NULL);
	while (
	    q != NULL && (q->hash != hash || q->min_index != read->min_index ||
			     (q->min_index == 0 && q->turn != a->httpd->turn) ||
			     !slice_equal(buf_slice(&q->key), read->key)))
		q = q->next;
	return (q);
}

/* Without ACLs, the watchers of a list share a question anyway. */
static void
crowd_count(struct question *q)
{
	struct asking *a = q->asking;
	struct buf family = {};

	if (q->min_index == 0 || (q->view.flags & VIEW_LIST) == 0 ||
	    !a->httpd->daemon->config->keys.acl.enabled)
		return;
	question_put_family(q, &family);
	q->crowd =
	    crowd_join(&a->crowds, hash_bytes(a->seed, buf_slice(&family)));
	buf_deinit(&family);
}

static struct question *
question_open(struct asking *a, const struct read *read, uint64_t hash)
{
	struct question *q = question_new(a, &read->view);
	struct piece *piece = question_add(q, read->method);

	buf_set_capacity(&q->key, read->key.size);
	buf_set_capacity(&piece->wire, read->wire.size);
	buf_put_slice(&q->key, read->key);
	buf_put_slice(&piece->wire, read->wire);
	q->hash = hash;
	q->min_index = read->min_index;
	q->staleness = read->staleness;
	q->may_be_cached = true;
	question_share(q);
	crowd_count(q);
	return (q);
}

/* A read that does not block has the hash of its cached answer, so that its
 * confirmation need not hash the key again. */
static uint64_t
hash_of(const struct asking *a, const struct read *read)
{
	if (read->min_index == 0)
		return (answers_hash(a->httpd->answers, read->key));
	return (hash_bytes(a->seed + read->min_index, read->key));
}

/* Wait for an open question that has the same answer, or ask one. */
static struct question *
read_join(struct asking *a, const struct read *read, struct waiter *w)
{
	uint64_t hash = hash_of(a, read);
	struct question *q = question_find(a, read, hash);

	if (q == NULL) {
		q = question_open(a, read, hash);
		waiter_join(w, q);
		if (read->min_index > 0 || (read->view.flags & VIEW_STALE) ||
		    !confirm_begin(q))
			question_ask(q);
	} else
		waiter_join(w, q);
	return (q);
}

/* --- Blocking. --- */

/* xorshift64*: spreads clients over time, and is not for secrets. */
static uint64_t
random_next(struct asking *a)
{
	a->random ^= a->random >> 12;
	a->random ^= a->random << 25;
	a->random ^= a->random >> 27;
	return (a->random * 0x2545f4914f6cdd1dU);
}

/* See question.h. */
struct duration
patience(struct asking *a, struct duration wait)
{
	const struct policy *policy = &a->httpd->policy;

	if (wait.ns <= 0)
		wait = policy->wait_default;
	if (wait.ns > policy->wait_max.ns)
		wait = policy->wait_max;
	wait.ns +=
	    (int64_t)(random_next(a) % (uint64_t)(wait.ns / WAIT_JITTER + 1));
	return (wait);
}

/* The wait of a blocking read is over: answer with the current state. */
static void
on_impatient(struct ev_loop *, ev_timer *timer, int)
{
	struct waiter *w = timer->data;
	struct question *watch = w->question;
	struct asking *a = watch->asking;
	struct read read = { .method = watch->pieces[0].method,
		.view = watch->view,
		.key = buf_slice(&watch->key),
		.staleness = watch->staleness,
		.is_consistent = !watch->may_be_cached ||
				 (watch->view.flags & VIEW_CONSISTENT) };
	struct blob *cached;
	uint64_t index;

	read.wire = key_request(&read);
	waiter_leave(w);
	cached = answers_find(
	    a->httpd->answers, read.key, a->httpd->page, instant_now(), &index);
	if (cached != NULL && !read.is_consistent)
		conn_finish(waiter_conn(w), cached);
	else
		read_join(a, &read, w);
	if (TAILQ_EMPTY(&watch->waiters))
		question_free(watch);
}

void
patience_extend(void *arg, bool)
{
	struct question *q = ((struct piece *)arg)->question;
	struct waiter *w;

	TAILQ_FOREACH(w, &q->waiters, link)
		timer_extend(q->asking->httpd->daemon->loop, &w->patience);
}

static void
patience_start(struct asking *a, struct waiter *w, struct duration wait)
{
	ev_timer_init(
	    &w->patience, on_impatient, duration_seconds(patience(a, wait)), 0);
	w->patience.data = w;
	ev_timer_start(a->httpd->daemon->loop, &w->patience);
}

static unsigned
consistency_flags(const struct query_options *options)
{
	if (options->require_consistent)
		return (VIEW_CONSISTENT);
	return (options->allow_stale ? VIEW_STALE : 0);
}

/* Answer from the cache. Returns false if it has no answer that will do. */
static bool
send_cached(
    struct request *r, struct read *read, const struct query_options *options)
{
	struct httpd *h = r->httpd;
	struct instant now = instant_now();
	struct duration contact;
	struct blob *cached;
	uint64_t index = 0;

	if (read->is_consistent)
		return (false);
	if (read->min_index > 0)
		answers_drop_watched(h->answers, read->key, read->min_index);
	cached = answers_find(h->answers, read->key, h->page, now, &index);
	if (cached != NULL &&
	    (read->min_index == 0 || index > read->min_index)) {
		conn_send(r->conn, cached);
		return (true);
	}
	if (!options->allow_stale)
		return (false);
	cached = answers_find_stale(h->answers, read->key, h->page, now,
	    options->max_stale_duration, &contact, &index);
	if (cached == NULL || (read->min_index > 0 && index <= read->min_index))
		return (false);
	conn_send_stale(r->conn, cached, contact);
	return (true);
}

void
ask_read_any(struct request *r, enum method method, void *request,
    struct query_options *options, const struct view *view)
{
	struct httpd *h = r->httpd;
	struct read read = { .method = method,
		.view = view_of(r, view),
		.min_index = options->min_query_index,
		.is_consistent = options->require_consistent,
		.staleness = { .most = options->max_stale_duration,
		    .options_at = (size_t)((const uint8_t *)options -
					   (const uint8_t *)request) } };
	struct duration wait = options->max_query_time;
	struct buf wire = {};

	options->min_query_index = 0;
	options->max_query_time = (struct duration){};
	options->use_cache = false;
	read.view.flags |= consistency_flags(options);
	if (pass_is_held(h, method, request, options->token)) {
		read.key = key_for_passes(h, &read, request, options);
		if (send_cached(r, &read, options))
			return;
	}
	key_make(&read, request, &h->scratch);
	read.key = buf_slice(&h->scratch);
	read.wire = key_request(&read);
	if (send_cached(r, &read, options))
		return;
	if (read.min_index > 0) {
		options->min_query_index = read.min_index;
		options->max_query_time = h->policy.wait_max;
		type_encode_any(method_rows[method].request, request, &wire);
		read.wire = buf_slice(&wire);
	}
	read_join(h->asking, &read, conn_waiter(r->conn));
	if (read.min_index > 0)
		patience_start(h->asking, conn_waiter(r->conn), wait);
	if (read.min_index > 0 && options->allow_stale)
		conn_allow_move(r->conn);
	buf_deinit(&wire);
}

/* A read with a body keeps it twice: in its key and in its call. Returns false
 * if it has refused the request. */
static bool
body_hold(struct request *r, enum method method, const void *request)
{
	struct buf *wire = &r->httpd->scratch;

	buf_reset(wire);
	type_encode_any(method_rows[method].request, request, wire);
	return (request_hold_calls(r, 2 * wire->size));
}

/* Answer ?cached as a stale read of any age. A read that blocks is a MISS. */
static void
ask_stamped(struct request *r, enum method method, void *request,
    struct query_options *options, const struct view *view)
{
	bool is_called_stale = options->allow_stale;
	bool may_block = options->min_query_index > 0;

	options->allow_stale = true;
	options->max_stale_duration = (struct duration){};
	conn_note_cached(r->conn, true, is_called_stale);
	ask_read_any(r, method, request, options, view);
	if (may_block && conn_is_waiting(r->conn))
		conn_note_cached(r->conn, false, is_called_stale);
}

void
ask_cached_any(struct request *r, enum method method, void *request,
    struct query_options *options, const struct view *view)
{
	if (r->body.size > 0 && !body_hold(r, method, request))
		return;
	if (!agent_cache_is_wanted(r, options))
		ask_read_any(r, method, request, options, view);
	else if (agent_cache_is_stamped(r, method, request, options))
		ask_stamped(r, method, request, options, view);
	else
		agent_cache_ask(r, method, request, options, view);
}
