/* The values that servers compare; see config_compared.h. */
#include <assert.h>

#include "common/codec/type_shape.h"
#include "common/model/status_types.h"
#include "config_compared.h"
#include "config_rows.h"

/* These are the words of the column `daemons` in config_rows.h. */
#define IN(id)	 0
#define ALL	 0
#define LAUNCHER 0
#define COMPARED CONFIG_COMPARED
#define ENFORCED CONFIG_ENFORCED

#define KEY(kind, type, member, path, initial, range, reload, daemons, text) \
	(daemons) & ~SECRET_KIND_BITS,
static const uint8_t marks[] = { CONFIG_EVERY_KEY(KEY) };

enum config_mark
config_compared_mark(const struct config_doc *doc)
{
	return (marks[doc - config_doc_at(0)]);
}

static enum daemon_id
reporter_of(const struct config_doc *doc)
{
	if (doc->daemons & (1U << DAEMON_catalogd))
		return (DAEMON_catalogd);
	if (doc->daemons & (1U << DAEMON_dnsd))
		return (DAEMON_dnsd);
	return ((enum daemon_id)__builtin_ctz(doc->daemons));
}

/* Returns false for a key of a feature that is off. */
static bool
has_effect(const struct config *c, const struct config_doc *doc)
{
	struct slice path = slice_of_text(doc->path);

	if (slice_starts_with(path, SLICE("acl.")))
		return (c->keys.acl.enabled || slice_is(path, "acl.enabled"));
	if (slice_starts_with(path, SLICE("encrypt_")))
		return (c->keys.encrypt.size > 0);
	if (slice_is(path, "default_intention_policy"))
		return (c->keys.connect.enabled);
	return (reporter_of(doc) != DAEMON_dnsd || c->dns_port > 0);
}

/* Resolve older names and defaults, so that spelling makes no difference. */
static void
keys_resolve(const struct config *c, struct config_keys *k)
{
	const struct config_tls *rpc = &c->tls[TLS_RPC];

	*k = c->keys;
	k->domain = slice_of_text(c->domain);
	k->alt_domain = slice_of_text(c->alt_domain);
	k->primary_datacenter = slice_of_text(c->primary_datacenter);
	k->consul_version = c->is_today ? SLICE("1.22") : SLICE("1.8");
	k->default_intention_policy = slice_or(k->default_intention_policy,
	    k->acl.enabled ? k->acl.default_policy : SLICE("allow"));
	k->tls.internal_rpc.verify_incoming = rpc->verify_incoming;
	k->tls.internal_rpc.verify_outgoing = rpc->verify_outgoing;
	k->tls.internal_rpc.verify_server_hostname =
	    rpc->verify_server_hostname;
}

static struct slice
value_of(const struct type *type, const void *stanza, struct slice path)
{
	const struct shape *shape = type_shape(type);
	const struct slot *slot = shape->wire;
	size_t dot = slice_find(path, '.', 0);
	struct slice name = dot == SIZE_MAX ? path : slice_head(path, dot);
	const void *value;

	while (!slice_equal(field_name(slot->field), name)) {
		slot++;
		assert(slot < shape->wire + shape->count);
	}
	assert((slot->field->flags & SECRET_KIND_BITS) == 0);
	value = (const char *)stanza + slot->offset;
	if (slot->field->kind == KIND_STRUCT)
		return (value_of(slot->type, value, slice_tail(path, dot + 1)));
	if (slot->field->kind == KIND_BOOL)
		return (*(const bool *)value ? SLICE("true") : SLICE("false"));
	assert(slot->field->kind == KIND_STR);
	return (*(const struct slice *)value);
}

static uint64_t
rank_of(struct slice value)
{
	return (slice_is(value, "false") || slice_is(value, "allow") ? 1 : 2);
}

void
config_compared_list(const struct config *c, enum daemon_id id,
    struct arena *arena, struct status_raised *out)
{
	struct config_keys *keys = arena_alloc(arena, sizeof(*keys));

	keys_resolve(c, keys);
	out->settings.count = 0;
	out->settings.items = arena_array(
	    arena, STATUS_SETTINGS_MAX, sizeof(*out->settings.items));
	for (size_t i = 0; i < COUNT_OF(marks); i++) {
		const struct config_doc *doc = config_doc_at(i);
		struct status_setting one = { .key = slice_of_text(doc->path) };

		if (marks[i] == CONFIG_UNMARKED || reporter_of(doc) != id ||
		    !has_effect(c, doc))
			continue;
		one.value = value_of(&config_keys_type, keys, one.key);
		if (one.value.size > STATUS_TEXT_MAX)
			one.value.size = STATUS_TEXT_MAX;
		if (marks[i] == CONFIG_ENFORCED)
			one.rank = rank_of(one.value);
		assert(out->settings.count < STATUS_SETTINGS_MAX);
		out->settings.items[out->settings.count++] = one;
	}
}
