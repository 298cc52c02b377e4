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
	if (is_first && !names_take(d, r, message, REQUEST_VERSIONS))
		return (ERR_TOO_BIG);
	return (ERR_OK);
}

enum err
delta_request(
    struct delta *d, struct slice message, struct discovery_request *out)
{
	enum err err = ERR_OK;
	struct slice nonce = message_field(message, REQUEST_NONCE, &err).bytes;

	*out = (struct discovery_request){
		.type_url = message_field(message, REQUEST_TYPE, &err).bytes
	};
	discovery_request_complete(out,
	    message_field(message, REQUEST_NODE, &err).bytes,
	    message_field(message, REQUEST_ERROR, &err).bytes, &err);
	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++)
		if (err == ERR_OK &&
		    slice_equal(out->type_url, xds_type_url(XDS_V3, r))) {
			d->types[r].is_rejected |= out->is_rejection;
			err = type_take(d, r, message, nonce);
		}
	return (err);
}

/* --- Builds. --- */

/* Envoy may have dropped good resources together with a bad one, or the cause
 * may lie in another type. So a change sends a rejected type again, whole. */
void
delta_update(struct delta *d, struct buf resources[XDS_RESOURCE_COUNT])
{
	bool is_new = false;

	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++) {
		struct buf old = d->types[r].resources;

		if (slice_equal(buf_slice(&old), buf_slice(&resources[r])))
			continue;
		d->types[r].resources = resources[r];
		resources[r] = old;
		d->types[r].is_due = true;
		is_new |= r != XDS_ENDPOINTS || d->types[r].is_rejected;
	}
	for (enum xds_resource r = 0; is_new && r < XDS_RESOURCE_COUNT; r++)
		if (d->types[r].is_rejected) {
			idmap_each(
			    &d->types[r].held, held_forget_version, NULL);
			d->types[r].is_rejected = false;
			d->types[r].is_due = true;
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

static void
changes_put(struct delta *d, enum xds_resource r, struct buf *out)
{
	struct delta_type *type = &d->types[r];
	struct reader rd = reader(buf_slice(&type->resources));
	struct protobuf_field field;
	size_t built = 0;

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
		if (slice_equal(is.value, slice(h->version, XDS_VERSION_BYTES)))
			continue;
		memcpy(h->version, is.value.data, XDS_VERSION_BYTES);
		protobuf_put_bytes(out, field.number, field.bytes);
		if (r == XDS_CLUSTERS)
			endpoints_repeat(d, is.key);
	}
	type->is_due = false;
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

static bool
is_settled(const struct delta *d, enum xds_resource r)
{
	const struct delta_type *type = &d->types[r];

	return (!type->is_requested || (!type->is_due && type->awaited == 0));
}

/* After a rejection, Envoy goes on with routes that need the old clusters. */
static bool
may_remove(const struct delta *d, enum xds_resource r)
{
	return (r != XDS_CLUSTERS ||
		(is_settled(d, XDS_LISTENERS) && is_settled(d, XDS_ROUTES) &&
		    !d->types[XDS_LISTENERS].is_rejected &&
		    !d->types[XDS_ROUTES].is_rejected));
}

/* Envoy starts only when it has had a list of clusters and one of listeners,
 * even an empty one. */
static bool
response_put(struct delta *d, enum xds_resource r, struct buf *out)
{
	struct delta_type *type = &d->types[r];
	size_t before = out->size;

	if (!type->is_requested || ((r == XDS_LISTENERS || r == XDS_ROUTES) &&
				       !is_settled(d, XDS_CLUSTERS)))
		return (false);
	if (type->is_due)
		changes_put(d, r, out);
	if (type->has_surplus && may_remove(d, r)) {
		idmap_each(
		    &type->held, held_remove, &(struct removal){ d, r, out });
		type->has_surplus = false;
	}
	if (out->size == before && (type->is_answered || !is_wildcard(r)))
		return (false);
	type->is_answered = true;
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
