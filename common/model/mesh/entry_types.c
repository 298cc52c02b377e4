/*
 * Tables of configuration entries, and their forms on the wire; see
 * entry_types.h.
 *
 * Go must know the kind of an entry before it can decode the entry, so every
 * message is a box (type.h) in which the kind comes first:
 *
 *	request   kind, {Datacenter, Entry, Op, Token}
 *	Get       kind, entry, meta; or "", meta
 *	List      count, kind, {Entries, Kind, the fields of meta}
 *	ListAll   count, (kind, entry)..., meta
 *
 * Tests  tests/common/vectors_test.c, tests/fuzz/entry_fuzz.c
 */
#include <assert.h>
#include <stdlib.h>

#include "common/base/decimal.h"
#include "common/codec/msgpack.h"
#include "common/codec/type_load.h"
#include "entry_types.h"

#define ENTRY_BYTES_MIN 16 /* bounds the memory that a count can claim */

/* clang-format off */
TYPE_DEFINE_BARE(given_number, GIVEN_NUMBER, "int")
TYPE_DEFINE_BARE(given_duration, GIVEN_DURATION, "time.Duration")
ENTRY_TYPES(TYPE_DEFINE)

#define X(id, text, face, rows) TYPE_DEFINE_FACE(face, rows, config_entry)
ENTRY_KINDS(X)
#undef X

static const struct {
	const char *name;
	const struct type *face;
} kinds[] = {
#define X(id, text, face, rows) { text, &face##_type },
	ENTRY_KINDS(X)
#undef X
	{ "", &config_entry_type }
};

/* The maps inside the boxes, with the entries still encoded. */
#define WIRE_REQUEST(F) \
	F(STR, _, op, "Op", NAME_BYTES_MAX, 0) \
	F(STR, _, datacenter, "Datacenter", DATACENTER_BYTES_MAX, 0) \
	F(ANY, _, entry, "Entry", 0, 0) \
	F(INC, write_request, write, "", 0, 0)
#define WIRE_ENTRIES(F) \
	F(STR, _, kind, "Kind", 0, 0) \
	F(ANY, _, entries, "Entries", 0, 0) \
	F(INC, query_meta, meta, "", 0, 0)
struct wire_request { WIRE_REQUEST(TYPE_MEMBER) };
struct wire_entries { WIRE_ENTRIES(TYPE_MEMBER) };
TYPE_DEFINE(wire_request, WIRE_REQUEST, "ConfigEntryRequest")
TYPE_DEFINE(wire_entries, WIRE_ENTRIES, "IndexedConfigEntries")

/* Alone among the kinds, proxy-defaults travels in a box of its own. */
TYPE_DEFINE_BOXED(boxed_defaults, config_entry, PROXY_DEFAULTS, NULL, NULL)
/* clang-format on */

enum entry_kind
entry_kind_of(struct slice name)
{
	enum entry_kind kind = 0;

	while (kind < ENTRY_KIND_COUNT && !slice_is(name, kinds[kind].name))
		kind++;
	return (kind);
}

struct slice
entry_kind_name(enum entry_kind kind)
{
	assert(kind < ENTRY_KIND_COUNT);
	return (slice_of_text(kinds[kind].name));
}

bool
entry_kind_is_newer(struct slice name)
{
	enum entry_kind kind = entry_kind_of(name);

	return (kind == ENTRY_INTENTIONS || kind == ENTRY_MESH ||
		entry_kind_is_of_api(name));
}

bool
entry_kind_is_of_api(struct slice name)
{
	enum entry_kind kind = entry_kind_of(name);

	return (kind >= ENTRY_API_GATEWAY && kind <= ENTRY_FILE_CERT);
}

const struct type *
entry_face(const struct config_entry *e)
{
	return (kinds[entry_kind_of(e->kind)].face);
}

double
entry_weight(float weight)
{
	return (decimal_widen(weight));
}

/* --- One entry. --- */

static const struct type *
wire_face(enum entry_kind kind)
{
	return (kind == ENTRY_PROXY_DEFAULTS ? &boxed_defaults_type
					     : kinds[kind].face);
}

static void
entry_write(const struct config_entry *e, struct buf *out)
{
	type_encode_any(wire_face(entry_kind_of(e->kind)), e, out);
}

static bool
entry_read(struct slice kind_name, struct reader *rd, struct arena *arena,
    struct config_entry *e)
{
	enum entry_kind kind = entry_kind_of(kind_name);

	if (kind == ENTRY_KIND_COUNT ||
	    type_load_any(wire_face(kind), rd, arena, e) != ERR_OK)
		return (false);
	e->kind = kind_name;	/* a request to delete has none inside */
	if (kind == ENTRY_MESH) /* Consul stores no name */
		e->name = kind_name;
	for (size_t i = 0; i < e->splits.count; i++)
		e->splits.items[i].weight =
		    entry_weight((float)e->splits.items[i].weight);
	return (true);
}

/* Without a `kind` for all of them, each entry is preceded by its own. */
static bool
entries_read(struct reader *rd, size_t count, const struct slice *kind,
    struct arena *arena, struct indexed_config_entries *r)
{
	if (rd->has_failed || count > rd->rest.size / ENTRY_BYTES_MIN)
		return (false);
	r->entries.items = arena_array(arena, count, sizeof(*r->entries.items));
	r->entries.count = count;
	for (size_t i = 0; i < count; i++) {
		struct slice its = kind != NULL ? *kind : unpack_raw(rd);
		struct slice wire = rd->rest, lost;

		if (!entry_read(its, rd, arena, &r->entries.items[i]))
			return (false);
		wire.size -= rd->rest.size;
		lost = type_find_lost(wire_face(entry_kind_of(its)), wire);
		if (lost.size > 0 && r->lost.size == 0)
			r->lost = arena_printf(arena, "%.*s in %.*s/%.*s",
			    SLICE_ARGS(lost), SLICE_ARGS(its),
			    SLICE_ARGS(r->entries.items[i].name));
	}
	return (true);
}

/* --- The contents of the boxes. --- */

static void
request_write(const void *object, struct buf *out)
{
	const struct config_entry_request *r = object;
	struct wire_request wire = { r->op, r->datacenter, {}, r->write };
	struct buf entry = {};

	entry_write(&r->entry, &entry);
	wire.entry = buf_slice(&entry);
	pack_raw(out, r->entry.kind);
	type_encode(&wire_request_type, &wire, out);
	buf_deinit(&entry);
}

static bool
request_read(struct reader *rd, struct arena *arena, void *object)
{
	struct config_entry_request *r = object;
	struct slice kind = unpack_raw(rd);
	struct wire_request wire;
	struct reader entry;

	if (type_decode(&wire_request_type, rd, arena, &wire) != ERR_OK)
		return (false);
	r->op = wire.op;
	r->datacenter = wire.datacenter;
	r->write = wire.write;
	entry = reader(wire.entry);
	return (entry_read(kind, &entry, arena, &r->entry));
}

static void
entries_write(const struct indexed_config_entries *r, struct buf *out)
{
	for (size_t i = 0; i < r->entries.count; i++) {
		pack_raw(out, r->entries.items[i].kind);
		entry_write(&r->entries.items[i], out);
	}
	type_encode(&query_meta_type, &r->meta, out);
}

static void
found_write(const void *object, struct buf *out)
{
	const struct indexed_config_entries *r = object;

	if (r->entries.count == 0)
		pack_text(out, "");
	entries_write(r, out);
}

static bool
found_read(struct reader *rd, struct arena *arena, void *object)
{
	struct indexed_config_entries *r = object;
	struct slice kind = unpack_raw(rd);

	return (entries_read(rd, kind.size > 0 ? 1 : 0, &kind, arena, r) &&
		type_load(&query_meta_type, rd, arena, &r->meta) == ERR_OK);
}

static void
all_write(const void *object, struct buf *out)
{
	const struct indexed_config_entries *r = object;

	pack_uint(out, r->entries.count);
	entries_write(r, out);
}

static bool
all_read(struct reader *rd, struct arena *arena, void *object)
{
	struct indexed_config_entries *r = object;

	return (entries_read(rd, unpack_uint(rd), NULL, arena, r) &&
		type_load(&query_meta_type, rd, arena, &r->meta) == ERR_OK);
}

static void
list_write(const void *object, struct buf *out)
{
	const struct indexed_config_entries *r = object;
	struct wire_entries wire = { .kind = r->kind, .meta = r->meta };
	struct buf entries = {};

	pack_array(&entries, r->entries.count);
	for (size_t i = 0; i < r->entries.count; i++)
		entry_write(&r->entries.items[i], &entries);
	wire.entries = buf_slice(&entries);
	pack_uint(out, r->entries.count);
	pack_raw(out, r->kind);
	type_encode(&wire_entries_type, &wire, out);
	buf_deinit(&entries);
}

static bool
list_read(struct reader *rd, struct arena *arena, void *object)
{
	struct indexed_config_entries *r = object;
	uint64_t count = unpack_uint(rd);
	struct wire_entries wire;
	struct reader entries;

	r->kind = unpack_raw(rd);
	if (type_load(&wire_entries_type, rd, arena, &wire) != ERR_OK)
		return (false);
	r->meta = wire.meta;
	entries = reader(wire.entries);
	return ((count == 0 || unpack_array(&entries) == count) &&
		entries_read(&entries, count, &r->kind, arena, r));
}

/* clang-format off */
TYPE_DEFINE_BOXED(config_entry_request,   config_entry_request,   CONFIG_ENTRY_REQUEST,   request_write, request_read)
TYPE_DEFINE_BOXED(config_entry_found,     indexed_config_entries, INDEXED_CONFIG_ENTRIES, found_write,   found_read)
TYPE_DEFINE_BOXED(all_config_entries,     indexed_config_entries, INDEXED_CONFIG_ENTRIES, all_write,     all_read)
TYPE_DEFINE_BOXED(indexed_config_entries, indexed_config_entries, INDEXED_CONFIG_ENTRIES, list_write,    list_read)
/* clang-format on */
