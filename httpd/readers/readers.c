/* Feeds the table of readers, and answers catalogd from it; see readers.h. */
#include <stdlib.h>
#include <sys/param.h>

#include "common/base/ip.h"
#include "common/base/xmalloc.h"
#include "common/hash/hash.h"
#include "common/model/change_types.h"
#include "common/model/readers_types.h"
#include "httpd/conn/conn.h"
#include "httpd/httpd.h"
#include "httpd/request.h"
#include "readers.h"

/* A stream with more selectors of one sort gets one row for them all. */
#define SELECTORS_MAX 64

static_assert(READS_NAME_BYTES_MAX <= READERS_NAME_BYTES_MAX, "names fit");
static_assert(READS_TEXT_BYTES_MAX <= READERS_TEXT_BYTES_MAX, "texts fit");

struct readers {
	struct reads *table; /* owned */
	struct instant begun;
};

struct readers *
readers_new(const struct config *config)
{
	struct readers *all;

	if (!config->keys.http_config.track_readers)
		return (NULL);
	all = xmalloc(sizeof(*all));
	all->table = reads_new(hash_seed(), READS_FINISHED_MAX, READS_AWAY_MAX);
	all->begun = instant_now();
	return (all);
}

/* --- Requests. --- */

/* The indexes of another datacenter mean nothing in ours. Without ?dc, the
 * request has the agent's own text, which spares comparing it. */
static inline bool
is_recorded(const struct request *r, struct slice datacenter)
{
	const char *own = r->httpd->daemon->config->datacenter;

	return (r->httpd->readers != NULL &&
		r->head->not_a_reader.data == NULL &&
		(datacenter.data == (const uint8_t *)own ||
		    slice_is(datacenter, own)));
}

static inline struct read_source
source_of(const struct request *r, const struct reading *reading)
{
	return ((struct read_source){ .kind = reading->kind,
	    .is_narrow = reading->is_narrow,
	    .is_tokenless = r->token.size == 0,
	    .name = reading->name,
	    .address = conn_address(r->conn),
	    .claim = r->head->forwarded_for.size > 0 ? conn_claim(r->conn)
						     : SLICE(""),
	    .program = r->head->user_agent,
	    .token = r->token });
}

/* An answer with 404 tells its caller that a key is absent. */
static bool
has_content(const struct gist *gist)
{
	return (gist->status == 200 || gist->status == 404);
}

static struct read_result
result_of(const struct gist *gist)
{
	return ((struct read_result){ .index = gist->index,
	    .is_absent = gist->status == 404,
	    .is_filtered = gist->is_filtered });
}

void
readers_note(const struct request *r, const struct reading *reading)
{
	struct readers *all = r->httpd->readers;
	const struct gist *gist;
	struct read_source source;
	struct visitor **visitor;
	struct instant begun;

	if (!is_recorded(r, reading->datacenter))
		return;
	source = source_of(r, reading);
	gist = conn_gist(r->conn, &begun);
	if (gist != NULL && reading->index == 0) {
		if (has_content(gist))
			reads_note(all->table, &source, result_of(gist), begun);
		return;
	}
	visitor = conn_visitor(r->conn);
	if (*visitor == NULL)
		*visitor = xcalloc(1, sizeof(**visitor));
	reads_begin(all->table, *visitor, &source, reading->index, begun);
	if (gist != NULL)
		readers_answered(r->httpd, *visitor, gist);
}

struct reading
reading_of_service(const struct service_specific_request *q, bool is_whole)
{
	return ((struct reading){ .kind = READ_SERVICE,
	    .is_narrow = !is_whole || q->connect || q->ingress ||
			 q->tag_filter || q->node_meta_filters.count > 0 ||
			 q->options.filter.size > 0,
	    .name = q->service_name,
	    .datacenter = q->datacenter,
	    .index = q->options.min_query_index });
}

void
readers_answered(struct httpd *h, struct visitor *v, const struct gist *gist)
{
	struct read_result result;

	if (LIST_EMPTY(&v->open))
		return;
	result = result_of(gist);
	if (gist->status == 403)
		reads_refuse(h->readers->table, v, instant_now());
	else
		reads_end(h->readers->table, v,
		    has_content(gist) ? &result : NULL, instant_now());
}

void
readers_closed(struct httpd *h, struct visitor *v)
{
	reads_leave(h->readers->table, v, instant_now());
	free(v);
}

/* --- Streams. --- */

/* Returns what all names of a sorted list begin with. */
static struct slice
prefix_of(const struct slice_list *names)
{
	struct slice first = names->items[0];
	struct slice last = names->items[names->count - 1];
	size_t size = 0;

	while (size < MIN(first.size, last.size) &&
	       first.data[size] == last.data[size])
		size++;
	return (slice_head(first, size));
}

/* Record the selectors of one sort, or every name of it if `has_all`. */
static void
selectors_add(const struct request *r, struct visitor *v,
    struct reading reading, const struct slice_list *names, bool has_all)
{
	struct slice_list wide = { &reading.name, 1 };
	struct read_source source;

	if (names->count > SELECTORS_MAX && reading.kind != READ_SERVICE) {
		reading.kind = READ_FOLDER;
		reading.name = prefix_of(names);
	}
	reading.is_narrow |= names->count > SELECTORS_MAX;
	if (has_all || names->count > SELECTORS_MAX)
		names = &wide;
	source = source_of(r, &reading);
	source.is_stream = true;
	for (size_t i = 0; i < names->count; i++) {
		source.name = names->items[i];
		reads_begin(r->httpd->readers->table, v, &source, reading.index,
		    instant_now());
	}
}

/* docs/use/changes.md says what a stream selects. */
void
readers_stream_begin(
    const struct request *r, const struct changes_request *q, struct visitor *v)
{
	bool has_kinds = q->kinds.count > 0;
	bool has_services = slices_have(&q->kinds, SLICE("service"));
	bool has_checks = slices_have(&q->kinds, SLICE("check"));
	bool names_keys = q->keys.count + q->prefixes.count > 0;
	bool names_services = q->services.count + q->nodes.count > 0;
	struct reading reading = { .is_narrow = q->options.filter.size > 0,
		.index = q->index };

	if (!is_recorded(r, q->datacenter))
		return;
	if (!has_kinds || slices_have(&q->kinds, SLICE("kv"))) {
		reading.kind = READ_KEY;
		selectors_add(r, v, reading, &q->keys, false);
		reading.kind = READ_FOLDER;
		selectors_add(r, v, reading, &q->prefixes,
		    !names_keys && (has_kinds || !names_services));
	}
	if (!has_kinds || has_services || has_checks) {
		reading.kind = READ_SERVICE;
		reading.is_narrow |= has_services != has_checks;
		selectors_add(r, v, reading, &q->services,
		    !names_services && (has_kinds || !names_keys));
	}
}

void
readers_stream_end(struct httpd *h, struct visitor *v)
{
	if (h->readers != NULL)
		reads_leave(h->readers->table, v, instant_now());
}

/* --- Answering catalogd. --- */

static const char *const kind_names[] = {
	[READ_KEY] = READERS_KEY,
	[READ_FOLDER] = READERS_FOLDER,
	[READ_SERVICE] = READERS_SERVICE,
};

static struct reader_row
row_of(const struct read_entry *e, struct arena *arena)
{
	const struct read_source *s = &e->source;
	bool is_waiting = e->state == READ_WAITING;

	return ((struct reader_row){
	    .reads = { slice_of_text(kind_names[s->kind]), s->name },
	    .address = ip_text(ip_unmap(ip_of_bytes(s->address)), arena),
	    .claimed = s->claim,
	    .program = s->program,
	    .count = e->count,
	    .waiting = is_waiting ? e->count : 0,
	    .is_watcher = e->state != READ_FINISHED,
	    .is_stream = s->is_stream,
	    .is_partial = s->is_narrow || e->result.is_filtered,
	    .is_narrow = s->is_narrow,
	    .is_filtered = e->result.is_filtered,
	    .is_refused = e->result.is_refused,
	    .is_tokenless = s->is_tokenless,
	    .is_absent = e->result.is_absent,
	    .is_held = e->is_held,
	    .has_hung_up = e->state == READ_FINISHED && e->result.has_hung_up,
	    .index = e->result.index,
	    .age = e->age,
	    .quiet = is_waiting && !s->is_stream ? e->age : SECONDS(0),
	    .stay = e->stay,
	    .receipt = {
		e->receipt.index, e->receipt.is_absent, e->receipt.is_sent } });
}

static struct readers_table
table_of(const struct readers *all, enum read_kind kind, struct slice name,
    struct arena *arena)
{
	struct instant now = instant_now();
	struct read_list list = reads_list(all->table, kind, name, now, arena);
	size_t count = MIN(list.count, READERS_ROWS_MAX);
	struct readers_table out = { .age = instant_since(now, all->begun),
		.dropped = list.dropped,
		.omitted = list.count - count,
		.lacks_watchers = list.lacks_watchers };

	if (out.omitted > 0 && list.entries[count].state != READ_FINISHED)
		out.lacks_watchers = true;
	out.rows.items = arena_array(arena, count, sizeof(*out.rows.items));
	out.rows.count = count;
	for (size_t i = 0; i < count; i++)
		out.rows.items[i] = row_of(&list.entries[i], arena);
	return (out);
}

void
on_agent_readers(
    struct daemon *d, struct call *call, const struct readers_name *q)
{
	const struct httpd *h = d->state;
	struct readers_table out = { .is_off = h->readers == NULL };

	for (size_t kind = 0; kind < COUNT_OF(kind_names); kind++)
		if (h->readers != NULL && slice_is(q->kind, kind_names[kind]))
			out = table_of(h->readers, kind, q->name, &call->arena);
	call_answer(call, &readers_table_type, &out);
}
