/* The names of the nodes of shared instances; see shared_node.h. */
#include <ctype.h>

#include "common/base/ip.h"
#include "shared_node.h"

struct slice
shared_node_of(struct arena *arena, struct slice address)
{
	struct slice text =
	    slice_or(ip_text(ip_unmap(ip_parse(address)), arena), address);
	struct buf name = {};

	buf_put_slice(&name, SHARED_NODE_PREFIX);
	for (size_t i = 0; i < text.size; i++) {
		uint8_t c = text.data[i];

		buf_put_u8(&name, isalnum(c) || c == '.' || c == '_'
				      ? (uint8_t)tolower(c)
				      : '-');
	}
	return (arena_take(arena, &name));
}

static int
char_fold(uint8_t c)
{
	return (c == '.' || c == ':' ? '-' : tolower(c));
}

/* 10.0.0.1 is not in 10.0.0.12, so no digit may adjoin the address. */
static bool
has_address_at(struct slice id, size_t at, struct slice address)
{
	size_t end = at + address.size;

	for (size_t i = 0; i < address.size; i++)
		if (char_fold(id.data[at + i]) != char_fold(address.data[i]))
			return (false);
	return ((at == 0 || !isdigit(id.data[at - 1])) &&
		(end == id.size || !isdigit(id.data[end])));
}

/* A name without a dot, such as "web", is in too many IDs by chance. */
bool
shared_id_has_address(struct slice id, struct slice address)
{
	if (slice_find_last(address, '.') == SIZE_MAX &&
	    slice_find_last(address, ':') == SIZE_MAX)
		return (false);
	for (size_t at = 0; at + address.size <= id.size; at++)
		if (has_address_at(id, at, address))
			return (true);
	return (false);
}

/* Returns the size of the node's name in a key, or 0 if it has none. */
static size_t
key_node_size(struct slice key)
{
	size_t size = 0;

	while (size < key.size && key.data[size] != '/')
		size++;
	return (size < key.size && shared_node_is_any(slice_head(key, size))
		    ? size
		    : 0);
}

struct slice
shared_key_of(struct arena *arena, struct slice node, struct slice id)
{
	struct buf key = {};

	if (!shared_node_is_of_machine(node) && key_node_size(id) == 0)
		return (id);
	buf_put_slice(&key, arena_lower(arena, node));
	buf_put_u8(&key, '/');
	buf_put_slice(&key, id);
	return (arena_take(arena, &key));
}

struct slice
shared_key_split(struct slice *key)
{
	size_t size = key_node_size(*key);
	struct slice node = slice_head(*key, size);

	if (size == 0)
		return (SHARED_NODE);
	*key = slice_tail(*key, size + 1);
	return (node);
}
