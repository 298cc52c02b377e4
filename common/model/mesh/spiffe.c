/* SPIFFE IDs; see spiffe.h. */
#include <ctype.h>
#include <string.h>

#include "common/base/hex.h"
#include "spiffe.h"

#define SCHEME		SLICE("spiffe://")
#define PARTS		7  /* the host, and the parts of either path */
#define NAME_BYTES	43 /* leaves a common name at most 64 bytes */
#define NAMESPACE_BYTES 15
#define CLUSTER_BYTES	8

/* Returns an empty text if an escape is malformed. */
static struct slice
unescape(struct slice text, struct arena *arena)
{
	uint8_t *to = arena_alloc(arena, text.size);
	struct reader in = reader(text);
	size_t size = 0;

	for (; in.rest.size > 0; size++) {
		uint8_t first;
		int byte;

		to[size] = read_u8(&in);
		if (to[size] != '%')
			continue;
		first = read_u8(&in);
		byte = hex_byte(first, read_u8(&in));
		if (byte < 0)
			return (SLICE(""));
		to[size] = (uint8_t)byte;
	}
	return (slice(to, size));
}

/* Escape what Go's net/url escapes in a path, which is not the slash. */
static const char *
escape(struct slice text, struct arena *arena)
{
	static const char digits[] = "0123456789ABCDEF";
	char *escaped = arena_array(arena, text.size + 1, 3), *to = escaped;

	for (size_t i = 0; i < text.size; i++) {
		uint8_t c = text.data[i];

		if (isalnum(c) ||
		    (c != 0 && strchr("-_.~$&+,/:;=@", c) != NULL)) {
			*to++ = (char)c;
			continue;
		}
		*to++ = '%';
		*to++ = digits[c >> 4];
		*to++ = digits[c & 0xf];
	}
	return (escaped);
}

/* Split at slashes. Returns the number of parts, or 0 if there are too many or
 * the path has an empty one. */
static size_t
split(struct slice rest, struct arena *arena, struct slice parts[PARTS])
{
	rest = slice_at_most(rest, slice_find(rest, '#', 0));
	rest = slice_at_most(rest, slice_find(rest, '?', 0));
	for (size_t i = 0; i < PARTS; i++) {
		size_t slash = slice_find(rest, '/', 0);

		parts[i] = unescape(slice_at_most(rest, slash), arena);
		if (i > 0 && parts[i].size == 0)
			break;
		if (slash == SIZE_MAX)
			return (i + 1);
		rest = slice_tail(rest, slash + 1);
	}
	return (0);
}

enum err
spiffe_parse(struct slice uri, struct arena *arena, struct spiffe_id *id,
    struct buf *why)
{
	struct slice p[PARTS];
	size_t count;
	bool has_dc;

	if (!slice_equal_fold(slice_at_most(uri, SCHEME.size), SCHEME))
		return (FAIL(
		    why, ERR_INVALID, "SPIFFE ID must have 'spiffe' scheme"));
	count = split(slice_tail(uri, SCHEME.size), arena, p);
	has_dc = count == PARTS && slice_is(p[3], "dc");
	if (has_dc && slice_is(p[1], "ns") && slice_is(p[5], "svc")) {
		*id = (struct spiffe_id){ SPIFFE_SERVICE, p[0], p[2], p[4],
			p[6] };
	} else if (has_dc && slice_is(p[1], "agent") &&
		   slice_is(p[2], "client") && slice_is(p[5], "id")) {
		*id = (struct spiffe_id){ SPIFFE_AGENT, p[0], SLICE(""), p[4],
			p[6] };
	} else if (count == 1 && slice_find(p[0], '.', 0) != SIZE_MAX &&
		   p[0].data[0] != '.') {
		*id = (struct spiffe_id){ SPIFFE_AUTHORITY, p[0] };
	} else {
		return (FAIL(why, ERR_INVALID,
		    "SPIFFE ID is not in the expected format: %.*s",
		    SLICE_ARGS(uri)));
	}
	return (ERR_OK);
}

static struct slice
namespace_of(const struct spiffe_id *id)
{
	return (id->namespace.size > 0 ? id->namespace : SLICE("default"));
}

struct slice
spiffe_uri(const struct spiffe_id *id, struct arena *arena)
{
	const char *host = escape(id->host, arena);
	const char *datacenter = escape(id->datacenter, arena);
	const char *name = escape(id->name, arena);

	if (id->kind == SPIFFE_AUTHORITY)
		return (arena_printf(arena, "spiffe://%s", host));
	if (id->kind == SPIFFE_AGENT)
		return (
		    arena_printf(arena, "spiffe://%s/agent/client/dc/%s/id/%s",
			host, datacenter, name));
	return (arena_printf(arena, "spiffe://%s/ns/%s/dc/%s/svc/%s", host,
	    escape(namespace_of(id), arena), datacenter, name));
}

/* Returns the first letters and digits of a name, in lower case. */
static const char *
label_of(struct slice name, size_t size, struct arena *arena)
{
	char *label = arena_alloc(arena, size + 1);

	for (size_t i = 0, at = 0; i < name.size && at < size; i++)
		if (isalnum(name.data[i]))
			label[at++] = (char)tolower(name.data[i]);
	return (label);
}

struct slice
spiffe_common_name(const struct spiffe_id *id, struct arena *arena)
{
	const char *cluster =
	    arena_text(arena, slice_at_most(id->host, CLUSTER_BYTES));
	const char *namespace =
	    label_of(namespace_of(id), NAMESPACE_BYTES, arena);

	if (id->kind == SPIFFE_AUTHORITY)
		return (arena_printf(arena, "%s.consul.ca.%s.consul",
		    arena_text(arena, id->name), cluster));
	if (id->kind == SPIFFE_AGENT)
		return (arena_printf(arena, "%s.agnt.%s.consul",
		    label_of(id->name, NAME_BYTES, arena), cluster));
	return (arena_printf(arena, "%s.svc.%s.%s.consul",
	    label_of(id->name, NAME_BYTES - strlen(namespace), arena),
	    namespace, cluster));
}
