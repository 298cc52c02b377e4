/* Derived orders; see derived.h. */
#include <assert.h>

#include "common/model/dns_instance.h"
#include "common/model/entry.h"
#include "derived.h"
#include "node.h"

/* --- Checks by status. --- */

enum order
derived_order_of_status(struct slice status)
{
	if (slice_equal(status, PASSING))
		return (ORDER_CHECKS);
	if (slice_equal(status, CRITICAL))
		return (ORDER_CHECKS_CRITICAL);
	return (slice_is(status, "warning") ? ORDER_CHECKS_WARNING
					    : ORDER_CHECKS_OTHER);
}

static enum order
order_of_check(const struct row *row)
{
	return (row == NULL ? ORDER_CHECKS
			    : derived_order_of_status(CHECK_OF(row)->status));
}

static void
check_change(struct state *s, const struct row *old, struct row *new)
{
	enum order from = order_of_check(old), to = order_of_check(new);

	if (from != ORDER_CHECKS && from != to)
		btree_remove(&s->orders[from], old->keys[0]);
	if (to != ORDER_CHECKS)
		btree_put(&s->orders[to], new->keys[0], new);
}

/* --- Service names and their tags. --- */

struct slice
derived_name(const struct row *name)
{
	struct slice key = name->keys[0];

	return (slice_tail(key, slice_find(key, '\0', 0) + 1));
}

struct slice
derived_tags_prefix(const struct row *name)
{
	return (slice(&COUNTER_OF(name)->serial, sizeof(uint64_t)));
}

struct slice
derived_tag(const struct row *tag)
{
	return (slice_tail(tag->keys[0], sizeof(uint64_t)));
}

/* Count one use of a key more, or one less. A key has a row while it is used.
 * Returns the serial number of that row. */
static uint64_t
counter_change(struct state *s, enum order order, struct slice key, bool is_up)
{
	struct btree *tree = &s->orders[order];
	const struct row *old = btree_find(tree, key);
	struct counter_row new = { 0 };
	struct row *row;

	assert(old != NULL || is_up);
	if (old != NULL)
		new = *COUNTER_OF(old);
	else
		new.serial = ++s->counter_serial;
	new.count = is_up ? new.count + 1 : new.count - 1;
	if (new.count == 0) {
		btree_remove(tree, key);
		return (new.serial);
	}
	row = row_of_counter(&new, key);
	btree_put(tree, row->keys[0], row);
	row_drop(row);
	return (new.serial);
}

/* The key of a tag has the serial number of its name instead of the name, which
 * may be long and have thousands of tags. */
static void
instance_count(struct state *s, const struct service_row *service, bool is_up)
{
	struct buf key = { 0 };
	uint64_t serial;

	key_put(&key, service->name);
	buf_put_slice(&key, service->name);
	serial = counter_change(s, ORDER_SERVICE_NAMES, buf_slice(&key), is_up);
	for (size_t i = 0; i < service->tags.count; i++) {
		buf_reset(&key);
		buf_put_slice(&key, slice(&serial, sizeof(serial)));
		buf_put_slice(&key, service->tags.items[i]);
		counter_change(s, ORDER_SERVICE_TAGS, buf_slice(&key), is_up);
	}
	buf_deinit(&key);
}

static void
service_change(struct state *s, const struct row *old, struct row *new)
{
	if (old != NULL && new != NULL &&
	    slice_equal(SERVICE_OF(old)->name, SERVICE_OF(new)->name) &&
	    texts_same(&SERVICE_OF(old)->tags, &SERVICE_OF(new)->tags))
		return;
	if (new != NULL)
		instance_count(s, SERVICE_OF(new), true);
	if (old != NULL)
		instance_count(s, SERVICE_OF(old), false);
}

/* --- Links. --- */

static void
subjects_of_node(const struct node *node, derived_subject_fn *fn, void *arg)
{
	uint8_t ip[16];
	size_t size = instance_parse_ip(node->address, ip);

	if (size > 0)
		fn(arg, slice(ip, size));
}

static void
subjects_of_service(
    const struct service_row *service, derived_subject_fn *fn, void *arg)
{
	if (service->address.size > 0)
		fn(arg, service->address);
	for (size_t i = 0; i < service->address_count; i++)
		fn(arg, service->addresses[i].value.address);
}

static void
subjects_of_session(
    const struct session *session, derived_subject_fn *fn, void *arg)
{
	struct arena arena = { 0 };

	for (size_t i = 0; i < session->checks.count; i++)
		fn(arg, KEY(&arena, session->node, session->checks.items[i]));
	for (size_t i = 0; i < session->node_checks.count; i++)
		fn(arg,
		    KEY(&arena, session->node, session->node_checks.items[i]));
	for (size_t i = 0; i < session->service_checks.count; i++)
		fn(arg, KEY(&arena, session->node,
			    session->service_checks.items[i].id));
	arena_deinit(&arena);
}

void
derived_subjects(const struct row *row, derived_subject_fn *fn, void *arg)
{
	if (row->table == TABLE_NODES)
		subjects_of_node(NODE_OF(row), fn, arg);
	else if (row->table == TABLE_SERVICES)
		subjects_of_service(SERVICE_OF(row), fn, arg);
	else
		subjects_of_session(SESSION_OF(row), fn, arg);
}

struct linking {
	struct btree *tree;
	const struct row *old;
	struct row *new;
};

static void
link_remove(void *arg, struct slice subject)
{
	const struct linking *l = arg;
	const uint64_t key[] = { slice_hash(subject), (uintptr_t)l->old };

	btree_remove(l->tree, slice(key, sizeof(key)));
}

static void
link_add(void *arg, struct slice subject)
{
	const struct linking *l = arg;
	const uint64_t key[] = { slice_hash(subject), (uintptr_t)l->new };
	struct row *link = row_of_link(l->new, slice(key, sizeof(key)));

	btree_put(l->tree, link->keys[0], link);
	row_drop(link);
}

static void
links_change(struct btree *tree, const struct row *old, struct row *new)
{
	struct linking linking = { tree, old, new };

	if (old != NULL)
		derived_subjects(old, link_remove, &linking);
	if (new != NULL)
		derived_subjects(new, link_add, &linking);
}

/* --- The links of configuration entries. --- */

/* A link has only so much of its entry's key, since an entry may have a long
 * name and thousands of links. */
#define LINK_ENTRY_BYTES 96

static void
entry_count(struct state *s, const struct row *entry, bool is_up)
{
	struct arena arena = { 0 };
	struct slice_list names = entry_linked(ENTRY_OF(entry), &arena);
	struct slice head = entry->keys[0];
	struct buf key = { 0 };

	if (head.size > LINK_ENTRY_BYTES)
		head.size = LINK_ENTRY_BYTES;
	for (size_t i = 0; i < names.count; i++) {
		buf_reset(&key);
		key_put(&key, names.items[i]);
		buf_put_slice(&key, head);
		counter_change(s, ORDER_ENTRY_LINKS, buf_slice(&key), is_up);
	}
	buf_deinit(&key);
	arena_deinit(&arena);
}

static void
entry_change(struct state *s, const struct row *old, const struct row *new)
{
	if (new != NULL)
		entry_count(s, new, true);
	if (old != NULL)
		entry_count(s, old, false);
}

/* --- All tables. --- */

void
derived_change(struct state *s, const struct row *old, struct row *new)
{
	const struct row *either = old != NULL ? old : new;

	assert(either != NULL);
	switch (either->table) {
	case TABLE_NODES:
		links_change(&s->orders[ORDER_NODES_AT], old, new);
		break;
	case TABLE_SERVICES:
		service_change(s, old, new);
		links_change(&s->orders[ORDER_SERVICES_AT], old, new);
		break;
	case TABLE_CHECKS:
		check_change(s, old, new);
		break;
	case TABLE_SESSIONS:
		links_change(&s->orders[ORDER_SESSIONS_OF_CHECK], old, new);
		break;
	case TABLE_ENTRIES:
		entry_change(s, old, new);
		break;
	default:
		break;
	}
}
