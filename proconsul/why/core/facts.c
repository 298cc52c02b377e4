/*
 * Reads the name that is asked about, and looks facts up; see facts.h.
 *
 * Tests  tests/proconsul/why_test.c
 */
#include <string.h>

#include "facts.h"

/* --- The name. --- */

struct dns_name
facts_route(
    const struct facts *f, struct slice name, uint16_t type, struct question *q)
{
	const struct dns_zone zone = {
		.domain = name_folded(f->agent.domain),
		.alt_domain = name_folded(f->agent.alt_domain),
		.datacenter = f->agent.datacenter,
	};
	struct dns_name wire = name_folded(name);

	*q = (struct question){ .kind = QUESTION_INVALID, .type = type };
	if (wire.size > 0)
		question_route(&zone, slice(wire.data, wire.size), type, q);
	return (wire);
}

static struct slice
without_last_dot(struct slice name)
{
	if (name.size > 1 && slice_ends_with(name, SLICE(".")))
		name.size--;
	return (name);
}

/* RFC 1035 3.5, RFC 3596 2.5 */
static struct slice
reverse_name(struct arena *arena, const uint8_t *ip, size_t size)
{
	struct slice name = SLICE("ip6.arpa");

	if (size == 4)
		return (arena_printf(arena, "%u.%u.%u.%u.in-addr.arpa", ip[3],
		    ip[2], ip[1], ip[0]));
	for (size_t i = 0; i < size; i++)
		name = arena_printf(arena, "%x.%x.%.*s", ip[i] & 0xfU,
		    ip[i] >> 4U, SLICE_ARGS(name));
	return (name);
}

void
facts_set_name(struct facts *f, struct arena *arena, uint16_t type)
{
	size_t dot = slice_find(f->argument, '.', 0);
	uint8_t ip[16];
	size_t ip_size = instance_parse_ip(f->argument, ip);

	f->agent.domain = without_last_dot(f->agent.domain);
	f->agent.alt_domain = without_last_dot(f->agent.alt_domain);
	f->name = without_last_dot(f->argument);
	if (ip_size != 0)
		f->name = reverse_name(arena, ip, ip_size);
	else if (dot == SIZE_MAX)
		f->name = arena_printf(arena, "%.*s.service.%.*s",
		    SLICE_ARGS(f->argument), SLICE_ARGS(f->agent.domain));
	if (type == 0 && dot != SIZE_MAX && f->argument.data[0] == '_' &&
	    slice_starts_with(slice_tail(f->argument, dot), SLICE("._")))
		type = DNS_SRV;
	f->wire =
	    facts_route(f, f->name, type != 0 ? type : DNS_ANY, &f->question);
	if (type == 0 && f->question.kind == QUESTION_REVERSE)
		f->question.type = DNS_PTR;
}

bool
facts_are_of_mesh(const struct facts *f)
{
	return (f->question.kind == QUESTION_CONNECT ||
		f->question.kind == QUESTION_INGRESS ||
		(f->query != NULL && f->query->service.connect));
}

bool
facts_lack_rights(const struct facts *f)
{
	return (f->has_rights &&
		(!f->rights.sees_all_nodes || !f->rights.sees_all_services));
}

bool
name_is_escaped(struct slice part)
{
	return (slice_find(part, '\\', 0) != SIZE_MAX);
}

bool
daemon_is_away(struct slice state)
{
	return (slice_is(state, "missing") || slice_is(state, "hangs"));
}

/* --- Addresses. --- */

struct dns_target
facts_target_of(const struct facts *f, const struct check_service_node *row)
{
	const struct dns_reader reader = {
		.type = f->question.type,
		.asked = slice(f->wire.data, f->wire.size),
		.datacenter =
		    f->failover.size > 0 ? f->failover : f->question.datacenter,
		.home = f->agent.datacenter,
		.translates_wan_addresses = f->agent.translates_wan_addresses,
	};
	struct dns_target to = {};

	if (row->service != NULL)
		return (instance_target(&reader, row));
	to.text = instance_node_address(&reader, row->node);
	to.ip_size = instance_parse_ip(to.text, to.ip);
	if (to.ip_size == 0)
		to.text = row->node->address;
	return (to);
}

const struct why_answer *
facts_alias_of(const struct facts *f, struct slice name)
{
	for (size_t i = 0; i < f->alias_count; i++)
		if (slice_equal_fold(f->aliases[i].name, name))
			return (&f->aliases[i].answer);
	return (NULL);
}

/* RFC 1123 2.1: the last label is no number. Resolvers also take "_". */
bool
name_is_of_host(struct slice text)
{
	bool is_number = true;

	text = without_last_dot(text);
	for (size_t i = 0; i < text.size; i++) {
		uint8_t c = byte_fold(text.data[i]);

		if (c == '.')
			is_number = true;
		else if ((c >= 'a' && c <= 'z') || c == '-' || c == '_')
			is_number = false;
		else if (c < '0' || c > '9')
			return (false);
	}
	return (!is_number && name_folded(text).size > 0);
}

/* --- Keys. --- */

/* The catalog ignores the case of these names. */
struct slice
facts_key(struct arena *arena, struct slice node, struct slice service_id,
    struct slice aspect, struct slice check_id)
{
	return (arena_lower(arena,
	    arena_printf(arena, "%zu %zu %.*s%.*s %.*s %.*s", node.size,
		service_id.size, SLICE_ARGS(node), SLICE_ARGS(service_id),
		SLICE_ARGS(aspect), SLICE_ARGS(check_id))));
}

struct slice
facts_key_of(struct arena *arena, const struct check_service_node *row,
    struct slice aspect, struct slice check_id)
{
	return (facts_key(arena, row->node->node,
	    row->service != NULL ? row->service->id : SLICE(""), aspect,
	    check_id));
}

/* Binary search among items that begin with their key. Returns NULL if none
 * has it. */
static const void *
item_find(const void *items, size_t count, size_t item_size, struct slice key)
{
	for (size_t low = 0, high = count; low < high;) {
		size_t middle = low + (high - low) / 2;
		const struct slice *item =
		    (const void *)((const char *)items + middle * item_size);
		int order = slice_compare(key, *item);

		if (order == 0)
			return (item);
		if (order < 0)
			high = middle;
		else
			low = middle + 1;
	}
	return (NULL);
}

struct slice
facts_time_of(const struct facts *f, struct slice key)
{
	const struct moment *m =
	    item_find(f->moments, f->moment_count, sizeof(*m), key);

	return (m != NULL ? m->time : SLICE(""));
}

/* --- Lists. --- */

/* The capacity is the next power of two. */
void *
array_grow(struct arena *arena, void *items, size_t count, size_t item_size)
{
	void *grown;

	if ((count & (count - 1)) != 0)
		return (items);
	grown = arena_array(arena, count == 0 ? 1 : 2 * count, item_size);
	if (count > 0)
		memcpy(grown, items, count * item_size);
	return (grown);
}

void
names_add(struct slice_list *list, struct arena *arena, struct slice name)
{
	list->items = array_grow(arena, list->items, list->count, sizeof(name));
	list->items[list->count++] = name;
}

bool
names_have(const struct slice_list *list, struct slice name)
{
	return (
	    item_find(list->items, list->count, sizeof(name), name) != NULL);
}

struct slice
facts_time_ago(const struct facts *f, int64_t seconds, struct arena *arena)
{
	struct buf text = {};

	wall_print(
	    (struct wall){ .seconds = f->now.seconds - seconds }, 0, &text);
	return (arena_take(arena, &text));
}
