/*
 * The rows of one state, within a bound and a lifetime; see reads_state.h.
 *
 * Tokens are listed by their numbers of rows. A number changes only by one, so
 * the token with the most rows is always known without a search.
 *
 * Tests  tests/httpd/reads_test.c
 */
#include <assert.h>
#include <ctype.h>
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "reads_state.h"

void
read_row_detach(struct read_row *row)
{
	if (row->visitor != NULL)
		LIST_REMOVE(row, visitor_link);
	row->visitor = NULL;
}

void
read_pool_init(struct read_pool *p, size_t count_max, struct duration ttl)
{
	assert(count_max > 0);
	*p = (struct read_pool){ .count_max = count_max, .ttl = ttl };
	TAILQ_INIT(&p->rows);
}

void
read_pool_deinit(struct read_pool *p)
{
	read_pool_expire(p, INSTANT_NEVER);
	idmap_deinit(&p->identities);
	idmap_deinit(&p->tokens);
	free(p->by_count);
}

/* Returns the group with this id, which counts one more row. */
static struct read_group *
group_enter(struct idmap *groups, uint64_t id)
{
	struct read_group *group = idmap_get(groups, id);

	if (group == NULL) {
		group = xcalloc(1, sizeof(*group));
		group->node.id = id;
		TAILQ_INIT(&group->rows);
		idmap_put(groups, &group->node);
	}
	group->count++;
	return (group);
}

static void
group_leave(struct idmap *groups, struct read_group *group)
{
	if (--group->count == 0)
		free(idmap_take(groups, group->node.id));
}

static void
token_enter(struct read_pool *p, struct read_row *row)
{
	struct read_group *token = group_enter(&p->tokens, row->token);

	if (p->by_count == NULL)
		p->by_count = xcalloc(p->count_max + 1, sizeof(*p->by_count));
	if (token->count > 1)
		LIST_REMOVE(token, link);
	LIST_INSERT_HEAD(&p->by_count[token->count], token, link);
	if (token->count > p->most)
		p->most = token->count;
	TAILQ_INSERT_TAIL(&token->rows, row, token_link);
	row->of_token = token;
}

static void
token_leave(struct read_pool *p, struct read_row *row)
{
	struct read_group *token = row->of_token;

	TAILQ_REMOVE(&token->rows, row, token_link);
	LIST_REMOVE(token, link);
	if (token->count > 1)
		LIST_INSERT_HEAD(&p->by_count[token->count - 1], token, link);
	if (LIST_EMPTY(&p->by_count[p->most]))
		p->most--;
	group_leave(&p->tokens, token);
}

struct read_row *
read_pool_find(const struct read_pool *p, uint64_t identity)
{
	const struct read_group *twins = idmap_get(&p->identities, identity);

	return (twins != NULL ? TAILQ_FIRST(&twins->rows) : NULL);
}

void
read_pool_remove(struct read_pool *p, struct read_row *row)
{
	read_row_detach(row);
	token_leave(p, row);
	TAILQ_REMOVE(&row->twins->rows, row, twin_link);
	group_leave(&p->identities, row->twins);
	TAILQ_REMOVE(&p->rows, row, link);
	p->count--;
	free(row);
}

void
read_pool_expire(struct read_pool *p, struct instant now)
{
	struct read_row *row, *next;

	TAILQ_FOREACH_SAFE(row, &p->rows, link, next) {
		if (instant_before(now, instant_add(row->at, p->ttl)))
			break;
		read_pool_remove(p, row);
	}
}

/* Returns the bucket of a service, or of the top-level folder of a key or
 * prefix. Keys without a slash share one. */
static size_t
bucket_of(enum read_kind kind, struct slice whole)
{
	struct slice name = slice_at_most(whole, READS_NAME_BYTES_MAX);
	size_t slash = slice_find(name, '/', 0), hash = kind == READ_SERVICE;

	if (kind == READ_SERVICE ? name.size == 0
				 : kind == READ_FOLDER && slash == SIZE_MAX)
		return (READ_BUCKETS);
	if (kind != READ_SERVICE)
		name = slice_head(name, slash == SIZE_MAX ? 0 : slash + 1);
	for (size_t i = 0; i < name.size; i++)
		hash = 31 * hash + (size_t)tolower(name.data[i]);
	return (hash % READ_BUCKETS);
}

bool
read_pool_lacks(const struct read_pool *p, enum read_kind kind,
    struct slice name, struct instant now)
{
	size_t own = bucket_of(kind, name);

	for (size_t i = 0; i <= READ_BUCKETS; i++)
		if ((own == READ_BUCKETS || i == own || i == READ_BUCKETS) &&
		    instant_before(now, p->lacks_until[i]))
			return (true);
	return (false);
}

/* Drop a row for one of this token, which loses if no other has more. */
static void
room_make(struct read_pool *p, uint64_t token)
{
	const struct read_group *loser = idmap_get(&p->tokens, token);
	struct instant *until;
	struct read_row *row;

	if (loser == NULL || loser->count < p->most)
		loser = LIST_FIRST(&p->by_count[p->most]);
	row = TAILQ_FIRST(&loser->rows);
	p->dropped++;
	until = &p->lacks_until[bucket_of(
	    row->kind, slice(row->texts, row->name_size))];
	*until = instant_max(*until, instant_add(row->at, p->ttl));
	read_pool_remove(p, row);
}

void
read_pool_add(struct read_pool *p, struct read_row *row, struct instant now)
{
	read_pool_expire(p, now);
	if (p->count == p->count_max)
		room_make(p, row->token);
	row->at = now;
	token_enter(p, row);
	row->twins = group_enter(&p->identities, row->identity);
	TAILQ_INSERT_TAIL(&row->twins->rows, row, twin_link);
	TAILQ_INSERT_TAIL(&p->rows, row, link);
	p->count++;
}

void
read_pool_renew(struct read_pool *p, struct read_row *row, struct instant now)
{
	row->at = now;
	TAILQ_REMOVE(&p->rows, row, link);
	TAILQ_INSERT_TAIL(&p->rows, row, link);
	TAILQ_REMOVE(&row->of_token->rows, row, token_link);
	TAILQ_INSERT_TAIL(&row->of_token->rows, row, token_link);
}
