/* From a secret to an identity; see resolve.h. */
#include <stdlib.h>

#include "catalogd/catalogd.h"
#include "catalogd/core/acl.h"
#include "common/base/xmalloc.h"
#include "common/data/hash.h"
#include "resolve.h"

#define CACHED_MAX 8192

/* Within a generation a token keeps its address, so the cache needs no copy of
 * a secret. */
struct cached {
	struct idmap_node node;
	uint64_t generation;
	struct identity *identity; /* a reference */
};

static void
cached_free(struct idmap *map, struct cached *cached)
{
	idmap_take(map, cached->node.id);
	identity_release(cached->identity);
	free(cached);
}

static const struct acl_policy *
policy_of_state(void *state, struct slice id)
{
	return (acl_find(state, ACL_POLICIES, id));
}

static const struct acl_role *
role_of_state(void *state, struct slice id)
{
	return (acl_find(state, ACL_ROLES, id));
}

struct identity *
resolve_token(
    struct catalogd *c, const struct acl_token *token, struct buf *why)
{
	const struct links links = { policy_of_state, role_of_state, c->state };
	struct idmap *map = &c->resolver.identities;
	struct cached *cached = idmap_get(map, (uintptr_t)token);
	struct identity *identity;

	if (cached != NULL && cached->generation == resolve_generation(c))
		return (cached->identity);
	/* The outdated identity goes last, so that its rights can be reused. */
	if ((identity = identity_new(c, token, &links, why)) == NULL)
		return (NULL);
	identity->is_of_state = true;
	if (cached != NULL)
		cached_free(map, cached);
	else if (map->count == CACHED_MAX)
		cached_free(map, idmap_any(map));
	cached = xmalloc(sizeof(*cached));
	*cached = (struct cached){ .node.id = (uintptr_t)token,
		.generation = resolve_generation(c),
		.identity = identity };
	idmap_put(map, &cached->node);
	return (identity);
}

struct identity *
resolve_here(struct catalogd *c, struct slice secret, struct buf *why)
{
	/* Stands in until a leader has written the anonymous token. */
	static const struct acl_token anonymous = {
		.accessor_id = { (const uint8_t *)ACL_ANONYMOUS_ID,
		    sizeof(ACL_ANONYMOUS_ID) - 1 },
	};
	const struct acl_token *token = acl_find_secret(c->state, secret);

	if (token == NULL && slice_is(secret, ACL_ANONYMOUS_SECRET))
		token = &anonymous;
	if (token != NULL)
		return (resolve_token(c, token, why));
	buf_put_slice(why, RESOLVE_NOT_FOUND);
	return (NULL);
}

void
resolve(struct resolving *r)
{
	struct identity *identity;
	struct buf why = { 0 };

	if (r->secret.size == 0)
		r->secret = SLICE(ACL_ANONYMOUS_SECRET);
	if (acl_secret_is_root(r->secret)) {
		r->done(r, NULL, SLICE("Cannot resolve root ACL"));
		return;
	}
	identity = resolve_here(r->owner, r->secret, &why);
	r->done(r, identity, buf_slice(&why));
	buf_deinit(&why);
}

void
resolve_cancel(struct resolving *r)
{
	(void)r;
}

uint64_t
resolve_generation(const struct catalogd *c)
{
	return (
	    genpage_generation(c->page, genpage_bucket(GEN_ACL, SLICE(""))));
}

void
resolve_forget(struct catalogd *c)
{
	genpage_raise(c->page, genpage_bucket(GEN_ACL, SLICE("")));
	watch_fire(c, thing_of(WATCH_RIGHTS, SLICE("")), SLICE(""));
}

void
resolve_init(struct catalogd *c)
{
	idmap_init(&c->resolver.identities);
	idmap_init(&c->resolver.shared);
	c->resolver.seed = hash_seed();
}
