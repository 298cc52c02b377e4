/* Follows replies of catalogd, and leaf certificates; see facts.h. */
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/xmalloc.h"
#include "common/ipc/longpoll.h"
#include "common/ipc/mark.h"
#include "common/model/errors.h"
#include "facts.h"
#include "httpd/connect/leaves.h"

#define DEADLINE SECONDS(30)
#define POLL	 SECONDS(10)
#define IDLE	 SECONDS(60)
/* So many failures in a row, about 4 s, are more than a restart explains. */
#define FAILURES_LASTING 5

static const enum method methods[FACT_KIND_COUNT] = {
#define X(kind, name, method, request, reply) METHOD_##method,
	FACTS(X)
#undef X
};

struct fact {
	struct slice key;    /* first, for the tree; points to `key_bytes` */
	struct httpd *httpd; /* lent */
	enum fact_kind kind;
	LIST_HEAD(, follower) followers;
	struct reply *reply; /* a reference, or NULL */
	struct buf error;
	unsigned failures; /* in a row */
	struct longpoll poll;
	struct leaf_waiter waiter;
	ev_timer idle; /* runs while nobody follows */
	uint8_t key_bytes[];
};

struct slice
fact_key(const struct fact *f)
{
	return (f->key);
}

struct reply *
fact_reply(const struct fact *f)
{
	return (f->reply);
}

struct slice
fact_error(const struct fact *f)
{
	return (buf_slice(&f->error));
}

bool
fact_keeps_failing(const struct fact *f)
{
	return (f->failures >= FAILURES_LASTING);
}

/* --- Answers. --- */

static void
followers_notify(const struct fact *f)
{
	struct follower *it;

	LIST_FOREACH(it, &f->followers, link)
		it->changed(it->arg);
}

static void
fact_set(struct fact *f, struct reply *reply)
{
	f->failures = 0;
	if (f->reply != NULL && f->error.size == 0 &&
	    reply_says_same(f->reply, reply))
		return;
	reply->references++;
	reply_release(f->reply);
	f->reply = reply;
	buf_deinit(&f->error);
	followers_notify(f);
}

/* A leaf fails only when it is no longer valid. */
static void
fact_fail(struct fact *f, struct slice error)
{
	struct slice reason = mark_take_reason(&error);

	longpoll_retry(&f->poll);
	f->failures++;
	if (f->kind == FACT_LEAF || error_is_denial(error) ||
	    error_kind(error) == ERROR_NO_QUERY) {
		reply_release(f->reply);
		f->reply = NULL;
	}
	if (f->reply != NULL && f->failures != FAILURES_LASTING)
		return;
	buf_reset(&f->error);
	buf_put_slice(&f->error, error);
	if (reason.size > 0)
		buf_printf(&f->error, ": %.*s", SLICE_ARGS(reason));
	followers_notify(f);
}

static uint64_t
index_of(const struct fact *f, const struct reply *reply)
{
	struct arena *arena = &f->httpd->arena;
	struct indexed_config_entries boxed;

	if (f->kind != FACT_ENTRIES)
		return (reply_index(reply));
	arena_reset(arena);
	if (type_decode_all(&indexed_config_entries_type,
		buf_slice(&reply->bytes), arena, &boxed) != ERR_OK)
		return (0);
	return (boxed.meta.index);
}

static void
on_answer(void *arg, const struct answer *answer)
{
	struct fact *f = arg;
	struct reply *reply;

	if (answer->err != ERR_OK) {
		fact_fail(f, answer->text);
		return;
	}
	reply = reply_new(answer);
	if (f->kind == FACT_QUERY || f->kind == FACT_DATACENTERS) {
		longpoll_stop(&f->poll);
		longpoll_pause(&f->poll, POLL);
	} else
		longpoll_next(&f->poll, index_of(f, reply));
	fact_set(f, reply);
	reply_release(reply);
}

static void
on_leaf(void *arg, struct reply *reply, struct slice error)
{
	struct fact *f = arg;

	if (reply == NULL)
		fact_fail(f, error);
	else
		longpoll_next(&f->poll, f->poll.pace.index + 1); /* is new */
}

/* --- Requests. --- */

static void
leaf_ask(struct fact *f, const struct leaf_query *q)
{
	const struct leaf_name name = { q->service, q->datacenter, q->token,
		q->dns_names };
	struct reply *reply = leaves_get(f->httpd->leaves, &name).reply;

	if (reply != NULL)
		fact_set(f, reply);
	leaves_wait(f->httpd->leaves, &name, &f->waiter);
}

/* healthd blocks without an end, so our timer ends its wait. Any server may
 * answer the other requests. */
static void
request_block(struct fact *f, void *request, struct duration wait)
{
	struct agent_services_request *local = request;
	struct query_options *options;

	if (f->kind == FACT_PROXY) {
		local->generation = f->poll.pace.index;
		if (f->poll.pace.index > 0)
			longpoll_pause(&f->poll, wait);
		return;
	}
	options = (void *)((char *)request +
			   type_offset(
			       fact_rows[f->kind].request, KIND_STR, "Token") -
			   offsetof(struct query_options, token));
	options->allow_stale = true;
	options->min_query_index = f->poll.pace.index;
	options->max_query_time = wait;
}

/* The mark makes catalogd name the missing right in a refusal. */
static void
catalogd_ask(struct fact *f, void *request)
{
	struct httpd *h = f->httpd;
	struct duration wait = httpd_within_token_ttl(h, h->policy.wait_max);
	int64_t deadline_ns =
	    DEADLINE.ns + (f->poll.pace.index > 0 ? 2 * wait.ns : 0);

	request_block(f, request, wait);
	buf_reset(&h->scratch);
	type_encode(fact_rows[f->kind].request, request, &h->scratch);
	f->poll.ask_id = mark_ask(httpd_catalogd(h), methods[f->kind],
	    buf_slice(&h->scratch), MARK_CLIENT,
	    h->daemon->config->keys.acl.enabled ? "xDS" : NULL,
	    NANOSECONDS(deadline_ns), longpoll_done, &f->poll);
}

static void
fact_ask(void *arg)
{
	struct fact *f = arg;
	const struct type *type = fact_rows[f->kind].request;
	struct arena *arena = &f->httpd->arena;
	void *request;

	leaves_cancel(&f->waiter);
	arena_reset(arena);
	request = arena_alloc(arena, type->size);
	if (type_decode_all(type, slice_tail(f->key, 1), arena, request) !=
	    ERR_OK)
		fact_fail(f, SLICE("a name is too long"));
	else if (f->kind == FACT_LEAF)
		leaf_ask(f, request);
	else
		catalogd_ask(f, request);
}

/* --- Followers. --- */

static void
fact_free(struct fact *f)
{
	leaves_cancel(&f->waiter);
	longpoll_stop(&f->poll);
	tdelete(f, &f->httpd->xds.facts, slice_order);
	reply_release(f->reply);
	buf_deinit(&f->error);
	explicit_bzero(f->key_bytes, f->key.size);
	free(f);
}

static void
on_idle(struct ev_loop *loop UNUSED, ev_timer *timer, int events UNUSED)
{
	struct fact *f = timer->data;

	f->httpd->xds.idle_facts--;
	fact_free(f);
}

static struct fact *
fact_new(struct httpd *h, struct slice key)
{
	static const struct longpoll_kind kind = {
		fact_ask, on_answer,
		{ .retry_ms = 250, .retry_max_ms = 8000, .jitter_percent = 25 }
	};
	/* A denial must act soon after the cause of a failure has ended. */
	static const struct longpoll_kind urgent = {
		fact_ask, on_answer,
		{ .retry_ms = 250, .retry_max_ms = 2000, .jitter_percent = 25 }
	};
	struct fact *f = xcalloc(1, sizeof(*f) + key.size);

	f->key = slice(memcpy(f->key_bytes, key.data, key.size), key.size);
	f->httpd = h;
	f->kind = key.data[0];
	f->waiter = (struct leaf_waiter){ .wake = on_leaf, .arg = f };
	ev_timer_init(&f->idle, on_idle, 0, 0);
	f->idle.data = f;
	if (f->kind != FACT_PROXY &&
	    tsearch(f, &h->xds.facts, slice_order) == NULL)
		fatal("out of memory");
	longpoll_start(&f->poll, f->kind == FACT_INTENTIONS ? &urgent : &kind,
	    httpd_catalogd(h), f);
	return (f);
}

void
fact_follow(struct httpd *h, struct slice key, struct follower *follower)
{
	struct fact *const *found = tfind(&key, &h->xds.facts, slice_order);
	struct fact *f = found != NULL ? *found : fact_new(h, key);

	if (found != NULL && LIST_EMPTY(&f->followers)) {
		ev_timer_stop(h->daemon->loop, &f->idle);
		h->xds.idle_facts--;
	}
	follower->fact = f;
	LIST_INSERT_HEAD(&f->followers, follower, link);
}

void
fact_leave(struct follower *follower)
{
	struct fact *f = follower->fact;

	if (f == NULL)
		return;
	follower->fact = NULL;
	LIST_REMOVE(follower, link);
	if (!LIST_EMPTY(&f->followers))
		return;
	if (f->kind == FACT_PROXY || f->reply == NULL ||
	    f->httpd->xds.idle_facts >= AGENT_CACHE_ENTRIES_MAX) {
		fact_free(f);
		return;
	}
	f->httpd->xds.idle_facts++;
	httpd_timer_set(f->httpd, &f->idle, IDLE);
}

static void
intentions_notify(const void *node, VISIT visit, int depth UNUSED)
{
	const struct fact *f = *(struct fact *const *)node;

	if (f->kind == FACT_INTENTIONS && (visit == postorder || visit == leaf))
		followers_notify(f);
}

void
facts_reload(struct httpd *h)
{
	twalk(h->xds.facts, intentions_notify);
}
