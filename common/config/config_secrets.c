/* Withholds tokens from daemons; see config_secrets.h. */
#include <stdio.h>
#include <string.h>

#include "cloud_line.h"
#include "common/hash/hash.h"
#include "common/model/secret_kinds.h"
#include "config_secrets.h"

#define DEPTH_MAX (4 * JSON_DEPTH_MAX) /* blocks of HCL add levels */

#define DAEMON_nobody DAEMON_COUNT

static const struct {
	enum daemon_id holder;
	const char *name;
} kinds[SECRET_KIND_COUNT] = {
#define X(id, holder, relays, name, form, members) \
	[SECRET_##id] = { DAEMON_##holder, name },
	SECRET_KINDS(X)
#undef X
};

void
config_secrets_names_put(enum daemon_id id, struct buf *out)
{
	const char *last = "";

	for (size_t i = SECRET_none + 1; i < SECRET_KIND_COUNT; i++) {
		if (kinds[i].holder != id || strcmp(kinds[i].name, last) == 0)
			continue;
		buf_printf(
		    out, "%s%s", *last != '\0' ? ", " : "", kinds[i].name);
		last = kinds[i].name;
	}
}

/* Returns whether the texts in this member are secrets of another daemon. `top`
 * is the key of the file under which the member stands. */
static bool
is_withheld(struct slice top, struct slice key, enum daemon_id id)
{
	if (slice_starts_with(top, SLICE("acl")))
		return (id != DAEMON_catalogd &&
			(slice_is(key, "tokens") ||
			    slice_ends_with(key, SLICE("_token"))));
	if (slice_is(top, "enroll"))
		return (id != DAEMON_catalogd &&
			(slice_is(key, "secret") || slice_is(key, "ca_key") ||
			    slice_ends_with(key, SLICE("_token"))));
	if (slice_is(top, "connect"))
		return (id != DAEMON_catalogd &&
			(slice_equal_fold(key, SLICE("private_key")) ||
			    slice_equal_fold(key, SLICE("PrivateKey")) ||
			    slice_equal_fold(key, SLICE("token"))));
	if (slice_is(top, "services") || slice_is(top, "checks") ||
	    slice_is(top, "watches"))
		return (id != DAEMON_healthd &&
			(slice_is(key, "token") ||
			    slice_equal_fold(key, SLICE("X-Consul-Token"))));
	return (slice_is(top, "snapshot_agent") ||
		(slice_is(top, "auto_config") && slice_is(key, "intro_token")));
}

static bool
is_join(struct slice top)
{
	return (slice_starts_with(top, SLICE("retry_join")) ||
		slice_starts_with(top, SLICE("start_join")));
}

static void
text_pack(struct slice text, bool is_secret, struct buf *out)
{
	static uint64_t seed;
	char stand_in[sizeof(CONFIG_WITHHELD) + 6];

	if (is_secret && text.size > 0) {
		if (seed == 0)
			seed = hash_seed();
		snprintf(stand_in, sizeof(stand_in), CONFIG_WITHHELD "%06x",
		    (unsigned)hash_bytes(seed, text) & 0xffffff);
		text = slice_of_text(stand_in);
	}
	buf_put_be32(out, (uint32_t)text.size);
	buf_put_slice(out, text);
}

static void
node_pack(const struct json *node, struct slice top, enum daemon_id id,
    bool is_secret, struct buf *out)
{
	is_secret |= is_withheld(top, node->key, id);
	buf_put_u8(out, (uint8_t)node->kind);
	buf_put_u8(out, node->boolean);
	buf_put_u8(out, node->is_blocks);
	buf_put_u8(out, node->is_integer);
	text_pack(node->key, false, out);
	text_pack(node->text, is_secret && node->kind == JSON_STRING, out);
	if (is_join(top) && node->text.size > 0) {
		(void)buf_text(out);
		cloud_line_mask(
		    (char *)out->data + out->size - node->text.size);
	}
	for (const struct json *in = node->first; in != NULL; in = in->next) {
		buf_put_u8(out, true); /* a child follows */
		node_pack(in, top.size > 0 ? top : in->key, id, is_secret, out);
	}
	buf_put_u8(out, false);
}

void
config_secrets_pack(const struct json *tree, enum daemon_id id, struct buf *out)
{
	node_pack(tree, SLICE(""), id, false, out);
}

static struct json *
node_unpack(struct reader *rd, struct arena *arena, unsigned depth)
{
	struct json *node = arena_alloc(arena, sizeof(*node));
	struct json **end = &node->first;

	node->kind = (enum json_kind)read_u8(rd);
	node->boolean = read_u8(rd);
	node->is_blocks = read_u8(rd);
	node->is_integer = read_u8(rd);
	node->key = arena_copy(arena, read_bytes(rd, read_be32(rd)));
	node->text = arena_copy(arena, read_bytes(rd, read_be32(rd)));
	if (node->kind > JSON_OBJECT || depth > DEPTH_MAX)
		reader_fail(rd);
	for (; read_u8(rd); end = &(*end)->next, node->count++)
		*end = node_unpack(rd, arena, depth + 1);
	return (node);
}

struct json *
config_secrets_unpack(struct reader *rd, struct arena *arena)
{
	return (node_unpack(rd, arena, 0));
}
