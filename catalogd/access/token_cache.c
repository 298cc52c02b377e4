/* Keeps fetched tokens, and applies down_policy; see token_cache.h. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/catalogd.h"
#include "catalogd/cluster/peer.h"
#include "common/base/xmalloc.h"
#include "common/hash/blake2b.h"
#include "common/log/log.h"
#include "common/model/errors.h"
#include "resolve.h"
#include "token_cache.h"
#include "token_fetch.h"

#define QUEUE_MAX   4096
#define FETCHES_MAX 256
#define FAILURE_TTL SECONDS(1)

LIST_HEAD(resolvings, resolving);

struct token_queue {
	TAILQ_HEAD(, cached_token) list; /* the least recently used first */
	size_t count;
};

struct token_cache {
	struct tree tokens; /* by the digests of their secrets */
	struct token_queue found, failed, fetching;
};

struct cached_token {
	struct link link;
	uint8_t digest[BLAKE2B_BYTES];
	struct catalogd *owner;	   /* lent */
	struct token_queue *queue; /* lent */
	TAILQ_ENTRY(cached_token) entry;
	struct identity *identity; /* a reference, or NULL */
	struct buf error;	   /* if the token was refused */
	bool is_down;		   /* the last fetch reached no server */
	struct instant expires;
	uint64_t generation;	   /* when the result was asked for */
	uint64_t fetch_generation; /* the same for the open fetch */
	struct resolvings waiting;
};

static void
queue_leave(struct cached_token *t)
{
	TAILQ_REMOVE(&t->queue->list, t, entry);
	t->queue->count--;
}

static void
token_free(struct cached_token *t)
{
	assert(LIST_EMPTY(&t->waiting));
	queue_leave(t);
	tree_remove(&t->owner->token_cache->tokens, &t->link);
	identity_release(t->identity);
	buf_deinit(&t->error);
	free(t);
}

static void
queue_enter(struct cached_token *t, struct token_queue *queue)
{
	if (t->queue != NULL)
		queue_leave(t);
	if (queue->count == QUEUE_MAX)
		token_free(TAILQ_FIRST(&queue->list));
	TAILQ_INSERT_TAIL(&queue->list, t, entry);
	queue->count++;
	t->queue = queue;
}

/* Find the entry of a secret, or add an expired one. */
static struct cached_token *
token_of(struct catalogd *c, struct slice secret)
{
	struct token_cache *cache = c->token_cache;
	uint8_t digest[BLAKE2B_BYTES];
	struct cached_token *t;

	blake2b(secret, digest);
	t = (void *)tree_find(&cache->tokens, slice(digest, sizeof(digest)));
	if (t == NULL) {
		t = xcalloc(1, sizeof(*t));
		t->owner = c;
		memcpy(t->digest, digest, sizeof(digest));
		t->link.key = slice(t->digest, sizeof(t->digest));
		tree_put(&cache->tokens, &t->link);
	}
	queue_enter(t, t->queue != NULL ? t->queue : &cache->failed);
	return (t);
}

/* --- down_policy. --- */

static bool
down_policy_is(const struct catalogd *c, const char *word)
{
	return (slice_is(c->daemon->config->keys.acl.down_policy, word));
}

/* May the last known rights stay in use? They may not if a reload has changed
 * the default to deny since. */
static bool
is_extendable(const struct cached_token *t)
{
	const struct catalogd *c = t->owner;

	return (t->identity != NULL && !down_policy_is(c, "allow") &&
		!down_policy_is(c, "deny") &&
		(identity_default(c) == RIGHTS_ALLOW ||
		    rights_default_of(t->identity->rights) != RIGHTS_ALLOW));
}

/* Returns what a token may do if nothing is known about it. Until the servers
 * have ACLs the default policy applies, so switching them on is no outage. */
static enum rights_default
down_rights(const struct catalogd *c)
{
	bool is_open = acl_mode(c) == ACL_MODE_LEGACY &&
		       identity_default(c) == RIGHTS_ALLOW &&
		       !down_policy_is(c, "deny");

	return (
	    is_open || down_policy_is(c, "allow") ? RIGHTS_ALLOW : RIGHTS_DENY);
}

static void
answer(const struct cached_token *t, struct resolving *r)
{
	struct identity *identity;

	if (t->error.size > 0) {
		r->done(r, NULL, buf_slice(&t->error));
		return;
	}
	if (!t->is_down || is_extendable(t))
		identity = identity_hold(t->identity);
	else
		identity = identity_of_rights(SLICE("down_policy"),
		    rights_of_default(down_rights(t->owner)));
	r->done(r, identity, SLICE(""));
	identity_release(identity);
}

/* --- Fetching. --- */

static void
on_fetched(void *arg, const struct fetched *result)
{
	struct cached_token *t = arg;
	struct token_cache *cache = t->owner->token_cache;
	struct resolving *r;

	assert(t->queue == &cache->fetching);
	if (result->outcome != FETCH_DOWN) {
		identity_release(t->identity);
		t->identity = result->identity;
		if (t->identity != NULL)
			identity_hold(t->identity);
		buf_reset(&t->error);
		buf_put_slice(&t->error, result->error);
	} else if (!t->is_down)
		log_consul_error("agent.acl", "Error resolving token",
		    "error=\"%.*s\"", SLICE_ARGS(result->error));
	t->is_down = result->outcome == FETCH_DOWN;
	t->generation = t->fetch_generation;
	t->expires = instant_add(instant_now(),
	    result->outcome == FETCH_FOUND || is_extendable(t) ? result->ttl
							       : FAILURE_TTL);
	while ((r = LIST_FIRST(&t->waiting)) != NULL) {
		LIST_REMOVE(r, entry);
		answer(t, r);
	}
	queue_enter(t, t->identity != NULL ? &cache->found : &cache->failed);
}

static void
renew(struct cached_token *t, struct slice secret)
{
	struct token_cache *cache = t->owner->token_cache;

	if (t->queue == &cache->fetching)
		return;
	queue_enter(t, &cache->fetching);
	t->fetch_generation = resolve_generation_of(t->owner, secret);
	token_fetch_start(t->owner, secret, on_fetched, t);
}

void
token_cache_resolve(struct resolving *r)
{
	struct catalogd *c = r->owner;
	struct token_cache *cache = c->token_cache;
	struct cached_token *t = token_of(c, r->secret);
	bool is_current = t->generation == resolve_generation_of(c, r->secret);
	/* Tokens that were valid before have room of their own. */
	size_t room = t->identity != NULL ? 2 * FETCHES_MAX : FETCHES_MAX;

	if (is_current && instant_before(instant_now(), t->expires))
		answer(t, r);
	else if (t->queue != &cache->fetching && cache->fetching.count >= room)
		r->done(r, NULL, error_slice(ERROR_RATE_EXCEEDED));
	else if (is_current && t->identity != NULL &&
		 down_policy_is(c, "async-cache")) {
		renew(t, r->secret);
		answer(t, r);
	} else {
		LIST_INSERT_HEAD(&t->waiting, r, entry);
		renew(t, r->secret);
	}
}

void
token_cache_open(struct catalogd *c)
{
	struct token_cache *cache = xcalloc(1, sizeof(*cache));

	c->token_cache = cache;
	tree_init(&cache->tokens);
	TAILQ_INIT(&cache->found.list);
	TAILQ_INIT(&cache->failed.list);
	TAILQ_INIT(&cache->fetching.list);
}

const struct acl_token *
token_cache_find(const struct token_cache *cache, struct slice accessor)
{
	const struct cached_token *t;

	TAILQ_FOREACH(t, &cache->found.list, entry)
		if (t->identity != NULL &&
		    slice_equal_fold(t->identity->token.accessor_id, accessor))
			return (&t->identity->token);
	return (NULL);
}

bool
token_cache_is_fetching(const struct token_cache *cache)
{
	return (cache->fetching.count > 0);
}
