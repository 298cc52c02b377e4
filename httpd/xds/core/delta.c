/* Sends an Envoy what has changed; see delta.h. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/xmalloc.h"
#include "common/codec/protobuf.h"
#include "common/codec/secret.h"
#include "common/hash/hash.h"
#include "delta.h"

/* The numbers of the fields, one line for each message. */
/* clang-format off */
enum {
	REQUEST_NODE = 1, REQUEST_TYPE, REQUEST_SUBSCRIBE, REQUEST_UNSUBSCRIBE,
	    REQUEST_VERSIONS, REQUEST_NONCE, REQUEST_ERROR,
	RESPONSE_RESOURCES = 2, RESPONSE_TYPE = 4, RESPONSE_NONCE, RESPONSE_REMOVED,
	ENTRY_KEY = 1, ENTRY_VALUE,
};
/* clang-format on */

#define REASON_BYTES 240 /* of its end; Envoy may quote a resource first */

/* A resource that Envoy has, or has asked for by name. */
struct held {
	struct idmap_node node;
	uint8_t version[XDS_VERSION_BYTES]; /* zeros if Envoy lacks it */
	bool is_built;	   /* the last build has it, or keeps it */
	bool was_sent;	   /* on any stream, and not only as a stand-in */
	unsigned skips;	   /* how many of its forms Envoy has just rejected */
	uint64_t nonce;	   /* of the response that had it last */
	uint64_t epoch;	   /* of the type, when its first form was sent */
	struct buf reason; /* with a NUL, until Envoy takes the first form */
	size_t name_size;
	uint8_t name[];
};

/* Envoy asks for all clusters and listeners, and for the others by name. It
 * drops those by itself when nothing refers to them. */
static bool
is_wildcard(enum xds_resource r)
{
	return (r == XDS_CLUSTERS || r == XDS_LISTENERS);
}

/* Asserts what holds for a type between requests and responses. Envoy chooses
 * the nonces of its answers, but answer_take() ignores those that are not open.
 */
static void
type_assert(const struct delta *d, const struct delta_type *type)
{
	assert(type->awaited <= d->nonce);
	assert(type->answered <= d->nonce);
	assert(type->awaited == 0 || type->awaited > type->answered);
	assert(type->last_batch <= MAX(type->awaited, type->answered));
	assert(type->awaited != 0 || type->removals.size == 0);
	assert(type->rejected <= type->held.count);
	assert(type->is_requested || !type->is_answered);
}

/* --- What Envoy holds. --- */

static struct held *
held_find(const struct delta *d, enum xds_resource r, struct slice name)
{
	return (idmap_get(&d->types[r].held, hash_bytes(d->seed, name)));
}

static struct held *
held_get(struct delta *d, enum xds_resource r, struct slice name)
{
	struct held *h = held_find(d, r, name);

	if (h != NULL)
		return (h);
	h = xcalloc(1, sizeof(*h) + name.size);
	h->node.id = hash_bytes(d->seed, name);
	h->name_size = name.size;
	if (name.size > 0)
		memcpy(h->name, name.data, name.size);
	idmap_put(&d->types[r].held, &h->node);
	d->bytes += sizeof(*h) + name.size;
	return (h);
}

static void
held_free(struct delta *d, enum xds_resource r, struct held *h)
{
	if (h == NULL)
		return;
	assert(d->bytes >= sizeof(*h) + h->name_size);
	assert(h->reason.size == 0 || d->types[r].rejected > 0);
	d->bytes -= sizeof(*h) + h->name_size;
	d->types[r].rejected -= h->reason.size > 0;
	buf_deinit(&h->reason);
	free(idmap_take(&d->types[r].held, h->node.id));
}

static void
held_forget(struct held *h)
{
	memset(h->version, 0, sizeof(h->version));
	h->nonce = h->skips = 0;
}

void
delta_init(struct delta *d, uint64_t seed)
{
	*d = (struct delta){ .seed = seed };
	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++)
		idmap_init(&d->types[r].held);
}

void
delta_deinit(struct delta *d)
{
	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++) {
		while (d->types[r].held.count > 0)
			held_free(d, r, idmap_any(&d->types[r].held));
		assert(d->types[r].rejected == 0);
		idmap_deinit(&d->types[r].held);
		buf_deinit(&d->types[r].removals);
		secret_wipe(&d->types[r].resources);
	}
	assert(d->bytes == 0);
	buf_deinit(&d->kept_listeners);
	buf_deinit(&d->retired_rules);
}

/* --- Requests. --- */

/* Envoy asks for clusters first, unless one of them is warming. That one waits
 * for endpoints that were lost with the last stream, so all are sent again. */
static bool
trusts_versions(const struct delta *d, enum xds_resource r)
{
	return (r != XDS_ENDPOINTS || d->types[XDS_CLUSTERS].is_requested);
}

/* An Envoy that connects again tells what it has from the last stream. */
static void
version_take(struct delta *d, enum xds_resource r, struct slice entry)
{
	enum err ignored = ERR_OK;
	struct slice name = message_field(entry, ENTRY_KEY, &ignored).bytes;
	struct slice version =
	    message_field(entry, ENTRY_VALUE, &ignored).bytes;
	struct held *h =
	    is_wildcard(r) ? held_get(d, r, name) : held_find(d, r, name);

	d->is_resumed |= r == XDS_CLUSTERS;
	d->has_old_rules |= r == XDS_FILTERS;
	if (h == NULL)
		return;
	h->was_sent = true;
	if (trusts_versions(d, r) && version.size == sizeof(h->version))
		memcpy(h->version, version.data, version.size);
}

static void
name_take(struct delta *d, enum xds_resource r, struct protobuf_field field)
{
	if (field.number == REQUEST_VERSIONS)
		version_take(d, r, field.bytes);
	else if (field.number == REQUEST_SUBSCRIBE)
		held_forget(held_get(d, r, field.bytes));
	else
		held_free(d, r, held_find(d, r, field.bytes));
	d->types[r].is_due |= field.number != REQUEST_UNSUBSCRIBE;
}

/* Take all fields with this number. Returns false beyond the limit. */
static bool
names_take(
    struct delta *d, enum xds_resource r, struct slice message, unsigned number)
{
	struct reader rd = reader(message);
	struct protobuf_field field;

	while (protobuf_next(&rd, &field)) {
		if (field.number != number)
			continue;
		name_take(d, r, field);
		if (d->bytes > XDS_NAMES_BYTES_MAX)
			return (false);
	}
	return (true);
}

static enum err
type_take(struct delta *d, enum xds_resource r, struct slice message)
{
	struct delta_type *type = &d->types[r];
	bool is_first = !type->is_requested;

	type->is_requested = true;
	type->is_due |= is_first;
	if (!is_wildcard(r) &&
	    !(names_take(d, r, message, REQUEST_UNSUBSCRIBE) &&
		names_take(d, r, message, REQUEST_SUBSCRIBE)))
		return (ERR_TOO_BIG);
	if (is_first && !names_take(d, r, message, REQUEST_VERSIONS))
		return (ERR_TOO_BIG);
	return (ERR_OK);
}

struct answer {
	struct delta_type *type;
	uint64_t nonce;
	bool is_rejection, is_news;
	struct slice reason; /* with a NUL */
};

static void
held_answer(void *node, void *arg)
{
	struct answer *a = arg;
	struct held *h = node;

	if (h->nonce != a->nonce)
		return;
	if (a->is_rejection)
		memset(h->version, 0, sizeof(h->version));
	if (a->nonce <= a->type->last_batch)
		return;
	if (h->skips == 0 && !slice_equal(buf_slice(&h->reason), a->reason)) {
		a->type->rejected += a->is_rejection - (h->reason.size > 0);
		a->is_news = a->is_rejection;
		buf_reset(&h->reason);
		buf_put_slice(&h->reason, a->reason);
	}
	h->skips += a->is_rejection;
}

/* Returns whether a rejection is news. Removals may have been dropped too. */
static bool
answer_take(struct delta *d, enum xds_resource r, uint64_t nonce,
    const struct discovery_request *q)
{
	struct delta_type *type = &d->types[r];
	struct answer a = { type, nonce, q->is_rejection };
	struct reader rd = reader(buf_slice(&type->removals));
	size_t size = r != XDS_SECRETS ? MIN(q->error.size, REASON_BYTES) : 0;
	struct protobuf_field field;
	struct buf reason = { 0 };

	if (nonce <= type->answered || nonce > type->awaited)
		return (false);
	type->answered = nonce;
	if (q->is_rejection)
		buf_printf(&reason, "%s%.*s%c", size > 0 ? ": " : "",
		    SLICE_ARGS(slice_tail(q->error, q->error.size - size)), 0);
	a.reason = buf_slice(&reason);
	/* The count of rejections goes by whether a resource has a reason. */
	assert((a.reason.size > 0) == a.is_rejection);
	if (q->is_rejection || type->rejected > 0) {
		idmap_each(&type->held, held_answer, &a);
		type->is_due = type->is_careful = true;
	}
	while (q->is_rejection && nonce <= type->last_batch &&
	       protobuf_next(&rd, &field))
		held_get(d, r, field.bytes);
	if (nonce == type->awaited) {
		type->awaited = 0;
		buf_reset(&type->removals);
	}
	buf_deinit(&reason);
	type_assert(d, type);
	return (a.is_news);
}

enum err
delta_request_read(struct slice message, struct discovery_request *out)
{
	enum err err = ERR_OK;
	struct slice node = message_field(message, REQUEST_NODE, &err).bytes;
	struct slice status = message_field(message, REQUEST_ERROR, &err).bytes;

	*out = (struct discovery_request){
		.type_url = message_field(message, REQUEST_TYPE, &err).bytes,
		.has_resources =
		    message_field(message, REQUEST_VERSIONS, &err).bytes.size >
		    0,
	};
	discovery_request_complete(out, node, status, &err);
	return (err);
}

enum err
delta_request(
    struct delta *d, struct slice message, struct discovery_request *out)
{
	enum err err = delta_request_read(message, out);
	struct slice nonce = message_field(message, REQUEST_NONCE, &err).bytes;
	uint64_t number = 0;

	for (size_t i = 0; i < nonce.size; i++) /* in hexadecimal */
		number = number * 16 + (nonce.data[i] & 15) +
			 (nonce.data[i] > '9') * 9;
	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++) {
		if (err != ERR_OK ||
		    !slice_equal(out->type_url, xds_type_url(XDS_V3, r)))
			continue;
		out->is_rejection = answer_take(d, r, number, out);
		return (type_take(d, r, message));
	}
	out->is_rejection = false;
	return (err);
}

static void
held_tell(void *node, void *arg)
{
	const struct held *h = node;

	if (h->reason.size > 0)
		buf_printf(arg, "Envoy rejects %.*s%s%c",
		    (int)MIN(h->name_size, 160), (const char *)h->name,
		    (const char *)h->reason.data, 0);
}

unsigned
delta_rejections(struct delta *d, struct buf *out)
{
	unsigned types = 0;

	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++)
		if (d->types[r].rejected > 0) {
			idmap_each(&d->types[r].held, held_tell, out);
			types |= 1U << r;
		}
	return (types);
}

uint64_t
delta_unanswered_rules(const struct delta *d)
{
	const struct delta_type *type = &d->types[XDS_FILTERS];

	if (type->awaited != 0 || (type->is_requested && type->is_due))
		return (type->answered + 1);
	return (0);
}

bool
delta_drains_tcp(const struct delta *d)
{
	struct slice rest = buf_slice(&d->retired_rules);

	while (rest.size > 0)
		if (held_find(d, XDS_FILTERS, slice_take_field(&rest, '\0')) !=
		    NULL)
			return (true);
	return (false);
}

/* --- Builds. --- */

/* While a cluster is warming, Envoy asks only for endpoints, which have the
 * names of their clusters. */
static enum xds_resource
type_with_clusters(const struct delta *d)
{
	return (
	    d->types[XDS_CLUSTERS].is_requested ? XDS_CLUSTERS : XDS_ENDPOINTS);
}

bool
delta_knows_clusters(const struct delta *d)
{
	return (d->types[type_with_clusters(d)].is_requested);
}

static void
held_list(void *node, void *arg)
{
	const struct held *h = node;
	struct slice_list *names = arg;

	names->items[names->count++] = slice(h->name, h->name_size);
}

struct slice_list
delta_clusters(struct delta *d, struct arena *arena)
{
	struct idmap *held = &d->types[type_with_clusters(d)].held;
	struct slice_list names = { arena_array(
	    arena, held->count, sizeof(*names.items)) };

	idmap_each(held, held_list, &names);
	for (size_t i = 0; i < names.count; i++)
		names.items[i] = arena_copy(arena, names.items[i]);
	slices_sort(names.items, names.count);
	return (names);
}

void
delta_retry(struct delta *d)
{
	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++) {
		d->types[r].epoch++;
		d->types[r].is_due |= d->types[r].rejected > 0;
	}
}

static void
keeps_take(struct delta *d, struct build_result *result)
{
	struct buf old = d->kept_listeners;

	d->types[XDS_CLUSTERS].is_due |=
	    d->keeps_clusters != result->keeps_clusters;
	d->types[XDS_LISTENERS].is_due |=
	    !slice_equal(buf_slice(&old), buf_slice(&result->kept_listeners));
	d->keeps_clusters = result->keeps_clusters;
	d->kept_listeners = result->kept_listeners;
	result->kept_listeners = old;
}

/* The cause of a rejection may lie in another type, but not in endpoints. */
void
delta_update(struct delta *d, struct build_result *result)
{
	/* A failed build lacks resources, which would be removed from Envoy. */
	assert(result->outcome <= BUILD_PARTIAL);
	if (result->scope == SCOPE_TRAFFIC) {
		keeps_take(d, result);
		d->was_built = true;
		d->was_whole |=
		    result->outcome == BUILD_WHOLE && !result->is_early;
		buf_reset(&d->retired_rules);
		buf_put_slice(
		    &d->retired_rules, buf_slice(&result->retired_rules));
	}
	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++) {
		struct buf old = d->types[r].resources;

		if (scope_of(r) != result->scope ||
		    slice_equal(
			buf_slice(&old), buf_slice(&result->resources[r])))
			continue;
		d->types[r].resources = result->resources[r];
		result->resources[r] = old;
		d->types[r].is_due = true;
		d->types[r].epoch++;
		if (r != XDS_ENDPOINTS)
			delta_retry(d);
	}
}

/* --- Responses. --- */

static void
held_unmark(void *node, void *arg UNUSED)
{
	((struct held *)node)->is_built = false;
}

/* Mark what the build keeps, and return how many that adds to the marked. */
static size_t
kept_mark(struct delta *d, enum xds_resource r, size_t marked)
{
	struct slice rest = buf_slice(&d->kept_listeners);
	size_t all = d->types[r].held.count - marked, count = 0, end;

	assert(is_wildcard(r));
	assert(marked <= d->types[r].held.count);
	if (r == XDS_CLUSTERS)
		return (d->keeps_clusters ? all : 0);
	for (; (end = slice_find(rest, '\0', 0)) != SIZE_MAX;
	     rest = slice_tail(rest, end + 1)) {
		struct held *h = held_find(d, r, slice_head(rest, end));

		if (end == 0)
			return (all);
		if (h == NULL)
			continue;
		count += !h->is_built;
		h->is_built = true;
	}
	assert(count <= all);
	return (count);
}

/* Envoy warms a changed cluster until its endpoints come again. */
static void
endpoints_repeat(struct delta *d, struct slice cluster)
{
	struct held *h = held_find(d, XDS_ENDPOINTS, cluster);

	if (h == NULL)
		return;
	held_forget(h);
	d->types[XDS_ENDPOINTS].is_due = true;
}

/* Returns the form of a rejected resource that Envoy is to have, or nothing. A
 * new attempt waits for the end of the last, so no fallback starves. */
static struct slice
form_choose(const struct delta *d, enum xds_resource r, struct held *h,
    struct slice first, struct reader rest)
{
	struct protobuf_field next = { .bytes = first };

	assert(h->nonce <= d->types[r].answered);
	for (unsigned i = 0; i < h->skips && next.bytes.size > 0; i++)
		if (!protobuf_next(&rest, &next) || next.number != XDS_FALLBACK)
			next.bytes = SLICE("");
	if (h->epoch == d->types[r].epoch ||
	    (h->version[0] == 0 &&
		(next.bytes.size > 0 || (r == XDS_FILTERS && h->skips == 1))))
		return (next.bytes);
	held_forget(h);
	return (first);
}

/* The type stays due if more than `most` resources have changed. */
static void
changes_put(struct delta *d, enum xds_resource r, size_t most, struct buf *out)
{
	struct delta_type *type = &d->types[r];
	struct reader rd = reader(buf_slice(&type->resources));
	struct protobuf_field field;
	size_t built = 0, changed = 0;

	if (is_wildcard(r))
		idmap_each(&type->held, held_unmark, NULL);
	while (protobuf_next(&rd, &field)) {
		struct pair is = resource_name_and_version(field.bytes);
		struct held *h = is_wildcard(r) ? held_get(d, r, is.key)
						: held_find(d, r, is.key);

		if (h == NULL || field.number == XDS_FALLBACK ||
		    (field.number == XDS_STAND_IN && h->was_sent))
			continue;
		built += !h->is_built;
		h->is_built = true;
		if (h->reason.size > 0) {
			if (h->nonce > type->answered)
				continue;
			field.bytes = form_choose(d, r, h, field.bytes, rd);
			is = resource_name_and_version(field.bytes);
		}
		if (field.bytes.size == 0 ||
		    slice_equal(
			is.value, slice(h->version, XDS_VERSION_BYTES)) ||
		    ++changed > most)
			continue;
		assert(is.value.size == XDS_VERSION_BYTES);
		assert(
		    is.value.data[0] != 0); /* zeros mean that Envoy lacks it */
		memcpy(h->version, is.value.data, XDS_VERSION_BYTES);
		h->nonce = d->nonce + 1;
		h->epoch = h->skips == 0 ? type->epoch : h->epoch;
		h->was_sent = field.number != XDS_STAND_IN;
		protobuf_put_bytes(out, RESPONSE_RESOURCES, field.bytes);
		if (r == XDS_CLUSTERS)
			endpoints_repeat(d, is.key);
	}
	type->is_due = changed > most;
	type->has_surplus =
	    is_wildcard(r) && type->held.count > built + kept_mark(d, r, built);
}

struct removal {
	struct delta *delta;
	enum xds_resource resource;
	struct buf *out;
};

static void
held_remove(void *node, void *arg)
{
	struct removal *removal = arg;
	struct held *h = node;

	/* Envoy drops the resources of the other types by itself. */
	assert(is_wildcard(removal->resource));
	if (h->is_built)
		return;
	protobuf_put_text(
	    removal->out, RESPONSE_REMOVED, slice(h->name, h->name_size));
	held_free(removal->delta, removal->resource, h);
}

/* Envoy always asks for clusters and listeners. On a new stream it asks for all
 * types before it acknowledges any. */
static bool
is_settled(const struct delta *d, enum xds_resource r)
{
	const struct delta_type *type = &d->types[r];

	if (!type->is_requested)
		return (!is_wildcard(r));
	return (!type->is_due && type->awaited == 0);
}

static bool
may_send(const struct delta *d, enum xds_resource r)
{
	if (scope_of(r) == SCOPE_SECURITY)
		return (true);
	if (!d->was_built || (d->is_resumed && !d->was_whole))
		return (false);
	return (r == XDS_CLUSTERS || r == XDS_ENDPOINTS ||
		is_settled(d, XDS_CLUSTERS));
}

/* An old listener serves until the new one has its routes, secrets and filters.
 * After a rejection it goes on, and needs the old clusters. */
static bool
may_remove(const struct delta *d, enum xds_resource what)
{
	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++)
		if (what == XDS_CLUSTERS && r != XDS_CLUSTERS &&
		    r != XDS_ENDPOINTS &&
		    (!is_settled(d, r) || d->types[r].rejected > 0))
			return (false);
	return (true);
}

/* Envoy starts only when it has had a list of clusters and one of listeners,
 * even an empty one. */
static bool
response_put(struct delta *d, enum xds_resource r, struct buf *out)
{
	struct delta_type *type = &d->types[r];
	size_t before = out->size;

	if (!type->is_requested || !may_send(d, r))
		return (false);
	type->is_careful = r == XDS_FILTERS || type->rejected > 0 ||
			   (type->is_careful && !is_settled(d, r));
	if (type->is_due)
		changes_put(d, r, type->is_careful ? 0 : SIZE_MAX, out);
	if (type->has_surplus && may_remove(d, r)) {
		size_t start = out->size;

		idmap_each(
		    &type->held, held_remove, &(struct removal){ d, r, out });
		buf_put_slice(
		    &type->removals, slice_tail(buf_slice(out), start));
		type->has_surplus = false;
	}
	if (type->is_due && out->size == before)
		changes_put(d, r, 1, out);
	if (out->size == before && (type->is_answered || !is_wildcard(r)))
		return (false);
	type->is_answered = true;
	type->awaited = ++d->nonce;
	if (!type->is_careful)
		type->last_batch = type->awaited;
	protobuf_put_bytes(out, RESPONSE_TYPE, xds_type_url(XDS_V3, r));
	message_counter_put(out, RESPONSE_NONCE, type->awaited);
	type_assert(d, type);
	return (true);
}

/* The clusters come once more at the end: if listeners and routes were due but
 * have not changed, nothing holds a removal back now. */
bool
delta_next(struct delta *d, struct buf *out)
{
	static const enum xds_resource order[] = { XDS_SECRETS, XDS_FILTERS,
		XDS_CLUSTERS, XDS_ENDPOINTS, XDS_ROUTES, XDS_LISTENERS,
		XDS_CLUSTERS };

	for (size_t i = 0; i < COUNT_OF(order); i++)
		if (response_put(d, order[i], out))
			return (true);
	return (false);
}
