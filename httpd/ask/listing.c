/* Large lists as they were last rendered; see listing.h. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/xmalloc.h"
#include "common/codec/msgpack.h"
#include "common/codec/type_shape.h"
#include "listing.h"
#include "translate.h"

/* A row is looked for among so many old ones. If more neighbours have changed
 * or gone, the rest of the list is printed again. */
#define LOOK_AHEAD_ROWS 64
/* Real rows are larger. This bounds the memory that a reply can claim. */
#define ROW_BYTES_MIN 32

struct printed {
	struct slice wire; /* lent by the reply of the listing */
	size_t json_size;  /* 0: the renderer leaves the row out */
	bool needs_others; /* it fails, and a floor may keep it */
	uint8_t json[];
};

struct rows {
	struct printed **items; /* owned; NULL if moved to other rows */
	size_t count;
};

struct listing {
	TAILQ_ENTRY(listing) link;
	struct buf key;
	struct slice datacenter; /* lent */
	struct reply *reply;	 /* a reference, or NULL */
	struct rows rows;
	size_t size; /* of all that it owns */
	struct instant expires;
};

/* The state of one listing_render(). */
struct printer {
	const struct view *view;
	enum method method;
	struct slice datacenter;
	const struct type *type; /* of the reply */
	const struct slot *list; /* in the reply */
	struct arena *arena;
	struct response scratch;
};

static void
rows_deinit(struct rows *rows)
{
	for (size_t i = 0; i < rows->count; i++)
		free(rows->items[i]);
	free(rows->items);
	*rows = (struct rows){ 0 };
}

/* --- Keeping listings. --- */

static void
listing_free(struct listing *l)
{
	rows_deinit(&l->rows);
	reply_release(l->reply);
	buf_deinit(&l->key);
	free(l);
}

static struct listing *
listings_remove(struct listings *ls, struct listing *l)
{
	TAILQ_REMOVE(&ls->all, l, link);
	ls->size -= l->size;
	return (l);
}

static struct listing *
listings_find(const struct listings *ls, struct slice key)
{
	struct listing *l = TAILQ_FIRST(&ls->all);

	while (l != NULL && !slice_equal(buf_slice(&l->key), key))
		l = TAILQ_NEXT(l, link);
	return (l);
}

void
listings_init(struct listings *ls, struct slice datacenter, size_t size_max)
{
	*ls =
	    (struct listings){ .size_max = size_max, .datacenter = datacenter };
	TAILQ_INIT(&ls->all);
}

struct listing *
listings_take(struct listings *ls, struct slice key, size_t reply_size)
{
	struct listing *l;

	/* The JSON is about as large as the reply. */
	if (reply_size > ls->size_max / 2)
		return (NULL);
	if ((l = listings_find(ls, key)) != NULL)
		return (listings_remove(ls, l));
	l = xcalloc(1, sizeof(*l));
	buf_put_slice(&l->key, key);
	l->datacenter = ls->datacenter;
	return (l);
}

struct reply *
listings_reply(const struct listings *ls, struct slice key)
{
	const struct listing *l = listings_find(ls, key);

	return (l != NULL ? l->reply : NULL);
}

void
listings_put(struct listings *ls, struct listing *l, struct reply *reply,
    struct instant now)
{
	reply->references++;
	reply_release(l->reply);
	l->reply = reply;
	l->size += reply->bytes.capacity;
	/* The key is there if the same read was rendered twice at a time. */
	if (l->rows.count == 0 || l->size > ls->size_max ||
	    listings_find(ls, buf_slice(&l->key)) != NULL) {
		listing_free(l);
		return;
	}
	l->expires = instant_add(now, SECONDS(LISTING_IDLE_S));
	TAILQ_INSERT_TAIL(&ls->all, l, link);
	ls->size += l->size;
	listings_expire(ls, now);
}

void
listings_expire(struct listings *ls, struct instant now)
{
	struct listing *l, *next;

	for (l = TAILQ_FIRST(&ls->all); l != NULL; l = next) {
		if (ls->size <= ls->size_max && instant_before(now, l->expires))
			break;
		next = TAILQ_NEXT(l, link);
		listing_free(listings_remove(ls, l));
	}
}

/* --- Rendering. --- */

static const struct slot *
list_of(const struct type *type)
{
	const struct shape *shape = type_shape(type);
	size_t i = 0;

	while (i < shape->wire_count && shape->wire[i].field->kind != KIND_LIST)
		i++;
	assert(i < shape->wire_count);
	return (&shape->wire[i]);
}

/* Read a reply up to the value of its list, or fail the reader. */
static void
list_seek(struct reader *rd, const struct slot *list)
{
	for (size_t left = unpack_map(rd); left > 0 && !rd->has_failed;
	     left--) {
		if (slice_equal(unpack_raw(rd), field_name(list->field)))
			return;
		unpack_object(rd);
	}
	reader_fail(rd);
}

static struct any_list *
list_in(const struct printer *p, void *reply)
{
	return ((void *)((char *)reply + p->list->offset));
}

/* Render a reply as if its list had this row alone. */
static void
render_one(struct printer *p, void *reply, void *row, struct response *out)
{
	const void *replies[] = { reply };

	*list_in(p, reply) = (struct any_list){ row, 1 };
	if (p->view->flags & VIEW_TRANSLATE)
		translate_reply(p->view, p->datacenter, p->method, reply);
	p->view->render(p->view, replies, p->arena, out);
}

/* Read a row and print it. NULL if it is malformed. */
static struct printed *
row_print(struct printer *p, struct reader *rd)
{
	struct buf *json = &p->scratch.body;
	struct slice wire = rd->rest;
	struct printed *printed;
	void *row;

	arena_reset(p->arena);
	row = arena_alloc(p->arena, p->list->type->size);
	if (type_decode(p->list->type, rd, p->arena, row) != ERR_OK)
		return (NULL);
	wire.size -= rd->rest.size;
	buf_reset(json);
	p->scratch.floor = 0;
	render_one(p, arena_alloc(p->arena, p->type->size), row, &p->scratch);
	assert(json->size >= 2); /* the brackets, which are dropped */
	printed = xmalloc(sizeof(*printed) + json->size - 2);
	*printed =
	    (struct printed){ wire, json->size - 2, p->scratch.floor > 0 };
	memcpy(printed->json, json->data + 1, json->size - 2);
	return (printed);
}

/* Read a row if it is among the old ones from *next on, and take that. No
 * object of msgpack is the start of another, so equal bytes are the whole row.
 */
static struct printed *
row_reuse(struct rows *old, size_t *next, struct reader *rd)
{
	for (size_t i = *next; i < old->count && i < *next + LOOK_AHEAD_ROWS;
	     i++) {
		struct printed *row = old->items[i];

		if (slice_starts_with(rd->rest, row->wire)) {
			row->wire = read_bytes(rd, row->wire.size);
			old->items[i] = NULL;
			*next = i + 1;
			return (row);
		}
	}
	return (NULL);
}

/* Replace the rows by those of the list that comes next. */
static void
rows_update(struct listing *l, struct printer *p, struct reader *rd)
{
	struct rows old = l->rows;
	size_t count = unpack_array(rd), next = 0;

	if (count > rd->rest.size / ROW_BYTES_MIN)
		count = 0;
	l->rows =
	    (struct rows){ .items = xcalloc(count, sizeof(struct printed *)) };
	l->size = sizeof(*l) + l->key.capacity;
	while (l->rows.count < count && !rd->has_failed) {
		struct printed *row = row_reuse(&old, &next, rd);

		if (row == NULL && (row = row_print(p, rd)) == NULL)
			break;
		l->rows.items[l->rows.count++] = row;
		l->size +=
		    sizeof(struct printed *) + sizeof(*row) + row->json_size;
	}
	rows_deinit(&old);
}

/* Whether a floor keeps a row depends on all rows, so they are rendered whole.
 */
static bool
rows_are_independent(const struct rows *rows)
{
	for (size_t i = 0; i < rows->count; i++)
		if (rows->items[i]->needs_others)
			return (false);
	return (true);
}

/* The last row takes the place of one that is left out, as in passing_keep().
 */
static void
rows_join(const struct rows *rows, struct buf *out)
{
	size_t size = 2, end = rows->count;

	for (size_t i = 0; i < rows->count; i++)
		size += rows->items[i]->json_size + 1;
	buf_reset(out);
	buf_set_capacity(out, size + BLOB_HEAD_ROOM);
	buf_put_u8(out, '[');
	for (size_t i = 0; i < end; i++) {
		const struct printed *row = rows->items[i];

		while (row->json_size == 0 && --end > i)
			row = rows->items[end];
		if (row->json_size == 0)
			break;
		if (i > 0)
			buf_put_u8(out, ',');
		buf_put(out, row->json, row->json_size);
	}
	buf_put_u8(out, ']');
}

/* Render status and headers from what a reply has before and after its list. */
static bool
head_render(struct printer *p, struct slice before, struct slice after,
    struct response *out)
{
	struct buf wire = { 0 };
	struct slice head;
	void *reply;

	arena_reset(p->arena);
	buf_put_slice(&wire, before);
	pack_nil(&wire);
	buf_put_slice(&wire, after);
	head = arena_take(p->arena, &wire);
	reply = arena_alloc(p->arena, p->type->size);
	if (type_decode_all(p->type, head, p->arena, reply) != ERR_OK ||
	    list_in(p, reply)->items != NULL)
		return (false);
	out->status = 200;
	render_one(p, reply, arena_alloc(p->arena, p->list->type->size), out);
	return (true);
}

bool
listing_render(struct listing *l, const struct view *view, enum method method,
    struct slice reply, struct arena *arena, struct response *out)
{
	struct printer p = { .view = view,
		.method = method,
		.datacenter = l->datacenter,
		.type = method_rows[method].reply,
		.list = list_of(method_rows[method].reply),
		.arena = arena };
	struct reader rd = reader(reply);
	struct slice before;

	assert(view->flags & VIEW_LIST);
	list_seek(&rd, p.list);
	before = slice_head(reply, reply.size - rd.rest.size);
	rows_update(l, &p, &rd);
	response_deinit(&p.scratch);
	if (rd.has_failed || l->rows.count == 0 ||
	    !rows_are_independent(&l->rows) ||
	    !head_render(&p, before, rd.rest, out))
		return (false);
	rows_join(&l->rows, &out->body);
	return (true);
}
