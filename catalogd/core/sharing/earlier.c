/*
 * Earlier replicas and their TCP checks; see earlier.h.
 *
 * Tests  tests/catalogd/machine_nodes_test.c
 */
#include <inttypes.h>

#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/node.h"
#include "earlier.h"
#include "replicas.h"

#define PORT_CHECK_NAME SLICE("Port of an earlier replica")
#define PORT_CHECK_NOTES                                                    \
	SLICE("The servers have added this check, because another machine " \
	      "has registered the same service and ID.")

/* Returns whether an instance has a definition besides that of this row. */
static bool
has_other_check(
    struct state *s, const struct service_row *service, const struct row *port)
{
	struct row_list checks =
	    sharing_checks_of(s, &s->arena, service->node, service->id);

	for (size_t i = 0; i < checks.count; i++)
		if (checks.items[i] != port &&
		    sharing_record_of(s, &s->arena, checks.items[i]) != nullptr)
			return (true);
	return (false);
}

/* The check begins as passing, so that a living replica stays in traffic. */
static enum err
port_check_store(struct state *s, const struct service_row *service,
    struct slice owner, const struct row *old)
{
	struct slice id =
	    sharing_added_id(&s->arena, SHARED_PORT_PREFIX, service->id);
	bool is_v6 = slice_find_last(service->address, ':') != SIZE_MAX;
	struct check_type type = { .check_id = id,
		.name = PORT_CHECK_NAME,
		.tcp = arena_printf(&s->arena, "%s%.*s%s:%" PRId64,
		    is_v6 ? "[" : "", SLICE_ARGS(service->address),
		    is_v6 ? "]" : "", (int64_t)service->port),
		.interval = SECONDS(10) };
	const struct health_check check = { .check_id = id,
		.name = PORT_CHECK_NAME,
		.status = old != nullptr ? CHECK_OF(old)->status : PASSING,
		.notes = PORT_CHECK_NOTES,
		.output = old != nullptr ? CHECK_OF(old)->output : SLICE(""),
		.type = SLICE("tcp"),
		.interval = SLICE("10s") };

	if (shared_key_of(&s->arena, service->node, id).size > NAME_BYTES_MAX ||
	    type.tcp.size > NAME_BYTES_MAX)
		return (ERR_OK);
	sharing_record_put(s, &(struct shared_record){ .kind = SHARED_OF_CHECK,
				  .node = service->node,
				  .id = id,
				  .type = &type,
				  .owner = owner });
	return (sharing_check_store(s, service->node, service->id, check));
}

enum err
earlier_settle(struct state *s, struct slice node, struct slice id)
{
	const struct row *row = sharing_service_find(s, &s->arena, node, id);
	const struct shared_record *record =
	    sharing_record_of(s, &s->arena, row);
	const struct service_row *service = SERVICE_OF(row);
	struct row *old =
	    sharing_added_find(s, &s->arena, SHARED_PORT_PREFIX, service);

	if (record->is_earlier && service->port > 0 &&
	    !has_other_check(s, service, old))
		return (port_check_store(s, service, record->owner, old));
	if (old != nullptr)
		check_delete(s, old);
	return (ERR_OK);
}

bool
earlier_remains(struct state *s, const struct row *instance)
{
	struct slice prefix =
	    KEY(&s->arena, SHARED_OF_SERVICE, SERVICE_OF(instance)->id);

	return (btree_sum(&s->orders[ORDER_SHARED], prefix).count > 1);
}

/* Mark the instance with the ID of a new one on a node, if it is a replica. */
static enum err
replica_mark(struct state *s, const struct placement *p, struct slice node)
{
	const struct row *row = sharing_service_find(
	    s, &s->arena, node, slice_or(p->given_id, p->id));
	struct shared_record record;

	if (row == nullptr || !slice_equal(SERVICE_OF(row)->name, p->name) ||
	    replicas_same_address(SERVICE_OF(row)->address, p->address))
		return (ERR_OK);
	record = *sharing_record_of(s, &s->arena, row);
	if (record.is_earlier)
		return (ERR_OK);
	record.is_earlier = true;
	sharing_record_put(s, &record);
	sharing_record_remove(s, SHARED_OF_LATEST, node, record.id);
	return (earlier_settle(s, node, record.id));
}

enum err
earlier_note_arrival(struct state *s, const struct placement *p)
{
	struct slice prefix =
	    KEY(&s->arena, SHARED_OF_LATEST, slice_or(p->given_id, p->id));
	struct row *row = state_first(s, ORDER_SHARED, prefix), *next;

	for (; row != nullptr; row = next) {
		next = state_next(s, ORDER_SHARED, prefix, row);
		if (replica_mark(s, p, SHARED_OF(row)->node) != ERR_OK)
			return (ERR_REFUSED);
	}
	if (shared_node_is_of_machine(p->node))
		sharing_record_put(
		    s, &(struct shared_record){ .kind = SHARED_OF_LATEST,
			   .node = p->node,
			   .id = p->id });
	return (replica_mark(s, p, SHARED_NODE));
}
