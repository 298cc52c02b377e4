/*
 * Large answers, which travel beside the other frames of an edge.
 *
 * The sender offers the answer with its size. Once the receiver has room for
 * it, it pulls the answer part by part. Only a few parts are on their way at a
 * time, so that other frames never wait long, and answers take turns.
 *
 * Tests  tests/common/ipc_test.c
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/xmalloc.h"
#include "ipc_edge.h"

#define PART_BYTES ((size_t)128 * 1024)
#define PULLS_MAX  4 /* parts that are on their way over one edge */

/* --- Sending. --- */

struct offer {
	struct idmap_node node; /* node.id is that of the call */
	struct buf bytes;
	size_t at; /* of the next part */
};

void
offers_add(struct edge *e, uint64_t id, struct buf *bytes, size_t from)
{
	struct offer *offer = xcalloc(1, sizeof(*offer));

	offers_drop(e, id); /* a faulty peer may use an id twice */
	*offer = (struct offer){ .node.id = id, .bytes = *bytes, .at = from };
	buf_init(bytes);
	idmap_put(&e->offers, &offer->node);
	e->offered_bytes += offer->bytes.size;
}

void
offers_drop(struct edge *e, uint64_t id)
{
	struct offer *offer = idmap_take(&e->offers, id);

	if (offer == NULL)
		return;
	e->offered_bytes -= offer->bytes.size;
	buf_deinit(&offer->bytes);
	free(offer);
	edge_liveness(e);
}

void
offers_drop_all(struct edge *e)
{
	const struct offer *offer;

	while ((offer = idmap_any(&e->offers)) != NULL)
		offers_drop(e, offer->node.id);
	idmap_deinit(&e->offers);
}

void
offers_send_part(struct edge *e, uint64_t id)
{
	struct offer *offer = idmap_get(&e->offers, id);
	struct slice part;
	size_t begun;

	if (offer == NULL) {
		edge_violation(e, "pull of an answer that was not offered");
		return;
	}
	part = slice_tail(buf_slice(&offer->bytes), offer->at);
	if (part.size > PART_BYTES)
		part.size = PART_BYTES;
	begun = frame_begin(&e->out);
	buf_put_slice(&e->out, part);
	frame_end(&e->out, begun, FRAME_PART, 0, 0, id);
	offer->at += part.size;
	if (offer->at == offer->bytes.size)
		offers_drop(e, id);
}

size_t
edge_offered_bytes(const struct edge *e)
{
	return (e->offered_bytes);
}

/* --- Receiving. --- */

struct pull {
	TAILQ_ENTRY(pull) entry;
	uint64_t id;
	struct arena arena; /* of the stamps */
	struct answer answer;
	struct buf bytes;
	size_t size;	/* of the whole reply */
	size_t wanted;	/* bytes that were pulled; 0: waits for room */
	unsigned parts; /* on their way */
};

struct pull *
pull_new(struct edge *e, const struct frame *offer)
{
	struct pull *p = xcalloc(1, sizeof(*p));

	p->id = offer->head.id;
	TAILQ_INSERT_TAIL(&e->pulls, p, entry);
	if (answer_read(offer->payload, &p->arena, &p->answer) == ERR_OK &&
	    p->answer.body.size == sizeof(p->size))
		memcpy(&p->size, p->answer.body.data, sizeof(p->size));
	if (p->size > 0 && p->size <= IPC_REPLY_BYTES_MAX)
		return (p);
	pull_free(e, p);
	return (NULL);
}

void
pull_free(struct edge *e, struct pull *p)
{
	if (p == NULL)
		return;
	TAILQ_REMOVE(&e->pulls, p, entry);
	e->pulled_parts -= p->parts;
	if (p->wanted > 0)
		e->pulled_bytes -= p->size;
	arena_deinit(&p->arena);
	buf_deinit(&p->bytes);
	free(p);
}

enum err
pull_add(struct edge *e, struct pull *p, struct slice part,
    const struct answer **whole)
{
	size_t left = p->size - p->bytes.size;

	if (p->parts == 0 ||
	    part.size != (left < PART_BYTES ? left : PART_BYTES))
		return (ERR_INVALID);
	p->parts--;
	e->pulled_parts--;
	buf_reserve(&p->bytes, left);
	buf_put_slice(&p->bytes, part);
	p->answer.body = buf_slice(&p->bytes);
	p->answer.storage = &p->bytes;
	*whole = p->bytes.size == p->size ? &p->answer : NULL;
	return (ERR_OK);
}

void
edge_set_backlog(struct edge *e, size_t bytes)
{
	e->backlog = bytes;
}

/* Huge answers have a lower backlog limit, to leave room for smaller ones. */
static bool
may_pull(const struct edge *e, const struct pull *p)
{
	if (p->wanted > 0)
		return (p->wanted < p->size);
	return (e->backlog + e->pulled_bytes < (p->size > IPC_HUGE_BYTES
						       ? IPC_BACKLOG_HUGE_BYTES
						       : IPC_BACKLOG_BYTES));
}

void
pulls_send(struct edge *e)
{
	struct pull *p;

	while (e->pulled_parts < PULLS_MAX) {
		TAILQ_FOREACH(p, &e->pulls, entry)
			if (may_pull(e, p))
				break;
		if (p == NULL)
			return;
		if (p->wanted == 0)
			e->pulled_bytes += p->size;
		p->wanted += PART_BYTES;
		p->parts++;
		e->pulled_parts++;
		frame_end(
		    &e->out, frame_begin(&e->out), FRAME_PULL, 0, 0, p->id);
		TAILQ_REMOVE(&e->pulls, p, entry);
		TAILQ_INSERT_TAIL(&e->pulls, p, entry);
	}
}

struct buf
answer_take(const struct answer *answer)
{
	struct buf bytes = { 0 };

	assert(answer->err == ERR_OK);
	if (answer->storage == NULL) {
		buf_put_slice(&bytes, answer->body);
	} else {
		bytes = *answer->storage;
		buf_init(answer->storage);
	}
	return (bytes);
}
