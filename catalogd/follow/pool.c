/* Keeps equal bytes once; see pool.h. */
#include <assert.h>
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "pool.h"

struct pooled {
	struct idmap_node node; /* in the pool, unless others have this hash */
	struct pool *pool;	/* lent */
	size_t references;
	struct buf bytes;
};

static size_t
pooled_size(const struct buf *bytes)
{
	return (sizeof(struct pooled) + bytes->capacity);
}

struct slice
content_bytes(const struct content *c)
{
	return (buf_slice(c->shared != NULL ? &c->shared->bytes : &c->own));
}

void
content_share(struct content *c, struct pool *pool, uint64_t hash)
{
	struct pooled *known = idmap_get(&pool->by_hash, hash);

	assert(c->shared == NULL);
	if (c->own.size == 0)
		return;
	if (known != NULL &&
	    slice_equal(buf_slice(&known->bytes), buf_slice(&c->own))) {
		known->references++;
		c->shared = known;
		buf_deinit(&c->own);
		return;
	}
	c->shared = xmalloc(sizeof(*c->shared));
	*c->shared = (struct pooled){ { hash }, pool, 1, c->own };
	pool->bytes += pooled_size(&c->own);
	buf_init(&c->own);
	if (known == NULL)
		idmap_put(&pool->by_hash, &c->shared->node);
}

size_t
content_cost(const struct content *c, const struct pool *pool, uint64_t hash)
{
	if (c->own.size == 0 || idmap_get(&pool->by_hash, hash) != NULL)
		return (0);
	return (pooled_size(&c->own));
}

void
content_deinit(struct content *c)
{
	struct pooled *p = c->shared;

	buf_deinit(&c->own);
	c->shared = NULL;
	if (p == NULL || --p->references > 0)
		return;
	if (idmap_get(&p->pool->by_hash, p->node.id) == p)
		(void)idmap_take(&p->pool->by_hash, p->node.id);
	p->pool->bytes -= pooled_size(&p->bytes);
	buf_deinit(&p->bytes);
	free(p);
}
