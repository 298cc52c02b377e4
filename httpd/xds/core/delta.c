/* Sends an Envoy what has changed; see delta.h. */
#include <stdlib.h>
#include <string.h>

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
	RESPONSE_TYPE = 4, RESPONSE_NONCE, RESPONSE_REMOVED,
	ENTRY_KEY = 1, ENTRY_VALUE,
};
/* clang-format on */

/* A resource that Envoy has, or has asked for by name. */
struct held {
	struct idmap_node node;
	uint8_t version[XDS_VERSION_BYTES]; /* zeros if Envoy lacks it */
	bool is_built;			    /* the last build has it */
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
	d->bytes -= sizeof(*h) + h->name_size;
	free(idmap_take(&d->types[r].held, h->node.id));
}

static void
held_forget_version(void *node, void *arg)
{
	struct held *h = node;

	(void)arg;
	memset(h->version, 0, sizeof(h->version));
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
		idmap_deinit(&d->types[r].held);
		buf_deinit(&d->types[r].removals);
		secret_wipe(&d->types[r].resources);
	}
}

/* --- Requests. --- */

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
	if (h != NULL && version.size == sizeof(h->version))
		memcpy(h->version, version.data, version.size);
}

static void
name_take(struct delta *d, enum xds_resource r, struct protobuf_field field)
{
	if (field.number == REQUEST_VERSIONS)
		version_take(d, r, field.bytes);
	else if (field.number == REQUEST_SUBSCRIBE)
		held_forget_version(held_get(d, r, field.bytes), NULL);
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

/* Envoy asks for clusters first, unless one of them is warming. That one waits
 * for endpoints that were lost with the last stream, so all are sent again. */
static bool
trusts_versions(const struct delta *d, enum xds_resource r)
{
	return (r != XDS_ENDPOINTS || d->types[XDS_CLUSTERS].is_requested);
}

static enum err
type_take(struct delta *d, enum xds_resource r, struct slice message,
    struct slice nonce)
{
	struct delta_type *type = &d->types[r];
	bool is_first = !type->is_requested;
	struct buf awaited = { 0 };

	type->is_requested = true;
	type->is_due |= is_first;
	message_counter_print(type->awaited, &awaited);
	if (slice_equal(nonce, buf_slice(&awaited)))
		type->awaited = 0;
	buf_deinit(&awaited);
	if (!is_wildcard(r) &&
	    !(names_take(d, r, message, REQUEST_UNSUBSCRIBE) &&
		names_take(d, r, message, REQUEST_SUBSCRIBE)))
		return (ERR_TOO_BIG);
	if (is_first && trusts_versions(d, r) &&
	    !names_take(d, r, message, REQUEST_VERSIONS))
		return (ERR_TOO_BIG);
	return (ERR_OK);
}

enum err
delta_request_read(struct slice message, struct discovery_request *out)
{
	enum err err = ERR_OK;
	struct slice node = message_field(message, REQUEST_NODE, &err).bytes;
	struct slice status = message_field(message, REQUEST_ERROR, &err).bytes;

	*out = (struct discovery_request){
		.type_url = message_field(message, REQUEST_TYPE, &err).bytes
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

	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++) {
		struct delta_type *type = &d->types[r];

		if (err != ERR_OK ||
		    !slice_equal(out->type_url, xds_type_url(XDS_V3, r)))
			continue;
		out->is_rejection &= type->awaited != 0 && !type->is_rejected;
		type->is_rejected |= out->is_rejection;
		return (type_take(d, r, message, nonce));
	}
	out->is_rejection = false;
	return (err);
}

/* --- Builds. --- */

/* The cause of a rejection may lie in another type, but not in endpoints. */
void
delta_update(struct delta *d, struct build_result *result)
{
	d->was_whole |= result->outcome == BUILD_WHOLE;
	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++) {
		struct buf old = d->types[r].resources;

		if (slice_equal(
			buf_slice(&old), buf_slice(&result->resources[r])))
			continue;
		d->types[r].resources = result->resources[r];
		result->resources[r] = old;
		d->types[r].is_due = true;
		for (enum xds_resource any = 0; any < XDS_RESOURCE_COUNT; any++)
			d->types[any].is_outdated |=
			    any == r || r != XDS_ENDPOINTS;
	}
}

/* --- Responses. --- */

static void
held_unmark(void *node, void *arg)
{
	(void)arg;
	((struct held *)node)->is_built = false;
}

/* Envoy warms a changed cluster until its endpoints come again. */
static void
endpoints_repeat(struct delta *d, struct slice cluster)
{
	struct held *h = held_find(d, XDS_ENDPOINTS, cluster);

	if (h == NULL)
		return;
	held_forget_version(h, NULL);
	d->types[XDS_ENDPOINTS].is_due = true;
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

		if (h == NULL)
			continue;
		built += !h->is_built;
		h->is_built = true;
		if (slice_equal(
			is.value, slice(h->version, XDS_VERSION_BYTES)) ||
		    ++changed > most)
			continue;
		memcpy(h->version, is.value.data, XDS_VERSION_BYTES);
		protobuf_put_bytes(out, field.number, field.bytes);
		if (r == XDS_CLUSTERS)
			endpoints_repeat(d, is.key);
	}
	type->is_due = changed > most;
	type->has_surplus = is_wildcard(r) && type->held.count > built;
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
	if (r == XDS_SECRETS || r == XDS_FILTERS)
		return (true);
	if (d->is_resumed && !d->was_whole)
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
		    (!is_settled(d, r) || d->types[r].is_rejected))
			return (false);
	return (true);
}

/* Envoy may have dropped good resources and removals together with a bad one.
 * So a rejected type is sent again, whole: at once if it can be taken apart,
 * and after each change. */
static void
rejection_retry(struct delta *d, enum xds_resource r)
{
	struct delta_type *type = &d->types[r];
	struct reader rd = reader(buf_slice(&type->removals));
	struct protobuf_field field;

	if (type->awaited != 0)
		return;
	if (!type->is_rejected) {
		buf_reset(&type->removals);
		type->is_careful &= type->is_due;
		return;
	}
	if (!type->is_outdated && (type->is_careful || !is_wildcard(r)))
		return;
	while (protobuf_next(&rd, &field))
		held_get(d, r, field.bytes);
	buf_reset(&type->removals);
	idmap_each(&type->held, held_forget_version, NULL);
	type->is_careful = is_wildcard(r);
	type->is_rejected = false;
	type->is_due = true;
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
	rejection_retry(d, r);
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
	type->is_outdated &= type->awaited != 0;
	type->awaited = ++d->nonce;
	protobuf_put_bytes(out, RESPONSE_TYPE, xds_type_url(XDS_V3, r));
	message_counter_put(out, RESPONSE_NONCE, type->awaited);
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

	for (size_t i = 0; i < sizeof(order) / sizeof(*order); i++)
		if (response_put(d, order[i], out))
			return (true);
	return (false);
}
