/* Follows requests and connections, and keeps their rows; see reads.h. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/utf8.h"
#include "common/base/xmalloc.h"
#include "reads_state.h"

/* A finished row that is read again keeps its time for so long. */
#define RENEW_AFTER SECONDS(1)
/* A connection that closes so soon after its answer was not meant to last. */
#define ONE_USE SECONDS(5)
/* A watcher that asks again so soon has not waited at another server. */
#define BREAK_MIN MILLISECONDS(500)
/* The most rows of a list that one request looks at. */
#define SEARCH_MAX 64

struct reads *
reads_new(uint64_t seed, size_t finished_max, size_t away_max)
{
	struct reads *t = xcalloc(1, sizeof(*t));

	t->seed = seed | 1;
	TAILQ_INIT(&t->waiting);
	read_pool_init(&t->away, away_max, READS_AWAY_TTL);
	read_pool_init(&t->finished, finished_max, READS_FINISHED_TTL);
	return (t);
}

void
reads_free(struct reads *t)
{
	if (t == NULL)
		return;
	assert(TAILQ_EMPTY(&t->waiting));
	read_pool_deinit(&t->away);
	read_pool_deinit(&t->finished);
	free(t);
}

/* --- Rows. --- */

static inline uint64_t
word_mix(uint64_t seed, uint64_t hash, uint64_t word)
{
	hash = (hash ^ word) * seed;
	return (hash ^ hash >> 29);
}

/* Add a text to a hash by multiplying with the secret seed. SipHash would cost
 * a tenth of a cached read, and a collision only merges two rows. */
static inline uint64_t
text_mix(uint64_t seed, uint64_t hash, struct slice text)
{
	uint64_t word = 0;

	hash += text.size * seed;
	if (text.size < sizeof(word)) {
		for (size_t at = 0; at < text.size; at++)
			word = word << 8 | text.data[at];
		return (word_mix(seed, hash, word));
	}
	for (size_t at = 0; at < text.size - sizeof(word); at += sizeof(word)) {
		memcpy(&word, text.data + at, sizeof(word));
		hash = word_mix(seed, hash, word);
	}
	memcpy(&word, text.data + text.size - sizeof(word), sizeof(word));
	return (word_mix(seed, hash, word));
}

/* See the members of struct read_row. */
struct hashes {
	uint64_t token, caller, identity;
};

static inline struct hashes
hashes_of(uint64_t seed, const struct read_source *s)
{
	uint64_t form = 4U * s->kind + 2U * s->is_narrow + s->is_stream;
	struct hashes h = { .token = text_mix(seed, seed, s->token) };

	h.caller = text_mix(seed, h.token, s->address);
	h.caller = text_mix(seed, h.caller, s->claim);
	h.caller = text_mix(seed, h.caller, s->program);
	h.identity = text_mix(seed, h.caller, s->name) + form;
	return (h);
}

/* Returns the front of a caller's text, which ends with a whole character. */
static struct slice
text_cut(struct slice text)
{
	size_t size = READS_TEXT_BYTES_MAX;

	if (text.size <= size)
		return (text);
	while (
	    size > READS_TEXT_BYTES_MAX - 3 && (text.data[size] & 0xc0) == 0x80)
		size--;
	return (slice_head(text, size));
}

static uint8_t *
bytes_put(uint8_t *to, struct slice bytes)
{
	if (bytes.size > 0)
		memcpy(to, bytes.data, bytes.size);
	return (to + bytes.size);
}

static uint8_t *
text_put(uint8_t *to, struct slice text)
{
	uint8_t *end = bytes_put(to, text);

	utf8_hide_unsafe(to, text.size, '?');
	return (end);
}

static struct read_row *
row_new(const struct read_source *s, struct hashes hashes)
{
	struct slice name = slice_at_most(s->name, READS_NAME_BYTES_MAX);
	struct slice claim = text_cut(s->claim), program = text_cut(s->program);
	bool is_cut = name.size < s->name.size;
	struct read_row *row =
	    xmalloc(sizeof(*row) + name.size + s->address.size + claim.size +
		    program.size);
	uint8_t *end;

	*row = (struct read_row){ .identity = hashes.identity,
		.caller = hashes.caller,
		.token = hashes.token,
		.kind = is_cut && s->kind == READ_KEY ? READ_FOLDER : s->kind,
		.is_narrow = s->is_narrow || is_cut,
		.is_stream = s->is_stream,
		.is_tokenless = s->is_tokenless,
		.name_size = (uint16_t)name.size,
		.address_size = (uint8_t)s->address.size,
		.claim_size = (uint8_t)claim.size,
		.program_size = (uint8_t)program.size };
	end = bytes_put(row->texts, name);
	end = text_put(bytes_put(end, s->address), claim);
	text_put(end, program);
	return (row);
}

struct read_source
read_row_source(const struct read_row *row)
{
	struct read_source s = { .kind = row->kind,
		.is_narrow = row->is_narrow,
		.is_stream = row->is_stream,
		.is_tokenless = row->is_tokenless,
		.name = slice(row->texts, row->name_size) };

	s.address = slice(s.name.data + s.name.size, row->address_size);
	s.claim = slice(s.address.data + s.address.size, row->claim_size);
	s.program = slice(s.claim.data + s.claim.size, row->program_size);
	return (s);
}

/* --- Finished rows. --- */

/* Returns the finished row of a source, made or renewed for an answer. */
static inline struct read_row *
finished_get(struct reads *t, const struct read_source *source,
    struct hashes hashes, struct instant now)
{
	struct read_row *row = read_pool_find(&t->finished, hashes.identity);

	if (row == NULL) {
		row = row_new(source, hashes);
		read_pool_add(&t->finished, row, now);
	} else if (now.ns - row->at.ns >= RENEW_AFTER.ns)
		read_pool_renew(&t->finished, row, now);
	return (row);
}

void
reads_note(struct reads *t, const struct read_source *source,
    struct read_result result, struct instant now)
{
	struct read_row *row =
	    finished_get(t, source, hashes_of(t->seed, source), now);

	row->result = result;
	row->result.is_sent = true;
	row->has_newcomer = true;
}

/* Record the result of an open row as its caller's last read. */
static void
finished_copy(struct reads *t, const struct read_row *open, struct instant now)
{
	const struct read_source source = read_row_source(open);
	struct read_row *row = finished_get(t, &source,
	    (struct hashes){ open->token, open->caller, open->identity }, now);

	row->result = open->result;
	row->has_newcomer |= !open->is_watcher;
}

/* --- Watchers. --- */

/* Returns the away row for the name that this connection has left, or NULL. */
static struct read_row *
own_find(const struct visitor *v, uint64_t identity)
{
	struct read_row *row = LIST_FIRST(&v->away);

	for (size_t i = 0; row != NULL && i < SEARCH_MAX; i++) {
		if (row->identity == identity)
			return (row);
		row = LIST_NEXT(row, visitor_link);
	}
	return (NULL);
}

/* Returns whether a request with this index may follow the row's answer. Some
 * programs, such as Spring, keep their earlier index after a 404. */
static bool
may_follow(const struct read_row *row, uint64_t index)
{
	return (row->result.index == index ||
		(row->result.is_absent && index < row->result.index));
}

/* Returns this row or a younger twin that the index may follow, or NULL. Of
 * several it is the one with the latest receipt, so that a request never
 * confirms an answer for a twin that may be frozen. */
static struct read_row *
twin_find(struct read_row *row, uint64_t index)
{
	struct read_row *best = NULL;

	for (size_t i = 0; row != NULL && i < SEARCH_MAX; i++) {
		if (may_follow(row, index) &&
		    (best == NULL || row->receipt.index > best->receipt.index))
			best = row;
		row = TAILQ_NEXT(row, twin_link);
	}
	return (best);
}

/* Returns the away row of a watcher that asks again, or NULL if it is new. If
 * no answer of this agent had its index, it has been at another meanwhile. The
 * connection of a proxy serves many callers, so it shows little. */
static struct read_row *
away_find(struct reads *t, const struct visitor *v, const struct read_row *open,
    bool may_be_new)
{
	struct read_row *oldest = read_pool_find(&t->away, open->identity);
	struct read_row *own = own_find(v, open->identity), *twin;

	if (own != NULL && own->claim_size == 0 &&
	    may_follow(own, open->result.index))
		return (own);
	if ((twin = twin_find(oldest, open->result.index)) != NULL)
		return (twin);
	return (own != NULL || may_be_new ? own : oldest);
}

/* Let a blocking read take the place of its caller's earlier answer. */
static void
watch_continue(struct reads *t, const struct visitor *v, struct read_row *open)
{
	struct read_row *last = read_pool_find(&t->finished, open->identity);
	bool may_be_new = last != NULL && last->has_newcomer;
	struct read_row *away = away_find(t, v, open, may_be_new);
	const struct read_row *earlier = away != NULL ? away : last;
	uint64_t index = open->result.index;

	open->is_known = earlier != NULL;
	if (away != NULL && away->result.index == index &&
	    instant_since(open->at, away->at).ns < BREAK_MIN.ns)
		open->arrived = away->arrived;
	if (away != NULL && may_follow(away, index))
		open->result = away->result;
	else if (last != NULL && last->result.index == index)
		open->result = last->result;
	else if (earlier != NULL)
		open->result.is_filtered = earlier->result.is_filtered;
	open->result.is_refused = false;
	open->receipt = open->result;
	if (away != NULL)
		read_pool_remove(&t->away, away);
	else if (last != NULL)
		last->has_newcomer = false;
}

void
reads_begin(struct reads *t, struct visitor *v,
    const struct read_source *source, uint64_t index, struct instant now)
{
	struct read_row *row = row_new(source, hashes_of(t->seed, source));

	row->at = row->arrived = now;
	row->result.index = index;
	row->is_watcher = index > 0 || source->is_stream;
	if (row->is_watcher && !source->is_stream)
		watch_continue(t, v, row);
	row->visitor = v;
	LIST_INSERT_HEAD(&v->open, row, visitor_link);
	TAILQ_INSERT_TAIL(&t->waiting, row, link);
}

static void
open_take(struct reads *t, struct read_row *row)
{
	read_row_detach(row);
	TAILQ_REMOVE(&t->waiting, row, link);
}

void
reads_end(struct reads *t, struct visitor *v, const struct read_result *result,
    struct instant now)
{
	struct read_row *row, *next;

	LIST_FOREACH_SAFE(row, &v->open, visitor_link, next) {
		open_take(t, row);
		if (result != NULL) {
			row->result = *result;
			row->result.is_sent = row->is_known = true;
			finished_copy(t, row, now);
		}
		if (!row->is_watcher || !row->is_known) {
			free(row);
			continue;
		}
		read_pool_add(&t->away, row, now);
		row->visitor = v;
		LIST_INSERT_HEAD(&v->away, row, visitor_link);
		v->answered = now;
	}
}

void
reads_refuse(struct reads *t, struct visitor *v, struct instant now)
{
	struct read_row *row;

	LIST_FOREACH(row, &v->open, visitor_link)
		row->result.is_refused = true;
	reads_end(t, v, NULL, now);
}

void
reads_advance(struct visitor *v, struct read_result result, struct instant now)
{
	struct read_row *row;

	LIST_FOREACH(row, &v->open, visitor_link) {
		row->result = result;
		row->is_known = true;
		row->at = now;
	}
}

/* Returns whether the end of its connection shows that a watcher has gone. It
 * does if the same caller has hung up in a wait, or if the connection had been
 * kept for later requests. A proxy closes such connections by itself. */
static bool
has_gone(const struct read_row *away, struct instant now)
{
	const struct read_row *open = LIST_FIRST(&away->visitor->open);

	if (open != NULL)
		return (open->caller == away->caller);
	return (away->claim_size == 0 &&
		instant_since(now, away->visitor->answered).ns > ONE_USE.ns);
}

void
reads_leave(struct reads *t, struct visitor *v, struct instant now)
{
	struct read_row *row, *next;

	LIST_FOREACH_SAFE(row, &v->away, visitor_link, next)
		if (has_gone(row, now))
			read_pool_remove(&t->away, row);
		else
			read_row_detach(row);
	LIST_FOREACH_SAFE(row, &v->open, visitor_link, next) {
		open_take(t, row);
		row->result.has_hung_up = row->is_watcher;
		if (row->is_known)
			finished_copy(t, row, now);
		free(row);
	}
}
