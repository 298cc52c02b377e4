/* What earlier releases can load; see loadable.h. */
#include <assert.h>

#include "catalogd/core/mesh/virtual_ips.h"
#include "common/codec/type_load.h"
#include "common/codec/type_shape.h"
#include "common/model/fsm_kinds.h"
#include "common/model/mesh/virtual_ip.h"
#include "common/model/shared_types.h"
#include "loadable.h"
#include "object.h"

/* --- Room for the virtual address. --- */

static bool
is_full(const struct service_address_entry *addresses, size_t count)
{
	size_t own = 0;

	for (size_t i = 0; i < count; i++)
		own += !slice_is(addresses[i].key, TAG_VIRTUAL_IP);
	return (own >= PAIRS_MAX);
}

static bool
is_full_instance(const struct node_service *service)
{
	return (service != NULL &&
		(slice_is(service->kind, "connect-proxy") ||
		    service->connect.native) &&
		is_full(service->tagged_addresses.items,
		    service->tagged_addresses.count));
}

static bool
request_has_full_instance(uint8_t type, const void *request)
{
	const struct register_request *registration = request;
	const struct shared_entry *shared = request;
	const struct txn_request *txn = request;

	if (type == FSM_REGISTER)
		return (is_full_instance(registration->service));
	if (type == FSM_SHARED)
		return (is_full_instance(shared->service));
	for (size_t i = 0; type == FSM_TXN && i < txn->ops.count; i++)
		if (txn->ops.items[i].service != NULL &&
		    is_full_instance(&txn->ops.items[i].service->service))
			return (true);
	return (false);
}

static bool
state_has_full_instance(const struct state *s)
{
	const struct row *row;

	STATE_EACH(s, ORDER_SERVICES_IN_MESH, SLICE(""), row)
		if (is_full(SERVICE_OF(row)->addresses,
			SERVICE_OF(row)->address_count))
			return (true);
	return (false);
}

static bool
may_start_addresses(uint8_t type, const struct type *shape, const void *request)
{
	if (type != FSM_REGISTER && type != FSM_SHARED && type != FSM_TXN &&
	    type != FSM_CONFIG_ENTRY)
		return (type == FSM_VIRTUAL_IP);
	return (type_find_newer(shape, request, WIRE_TRANSPARENT).size > 0);
}

static const struct field *
addresses_field(void)
{
	const struct slot *slot = type_shape(&node_service_type)->wire;

	while (slot->offset != offsetof(struct node_service, tagged_addresses))
		slot++;
	return (slot->field);
}

/* --- Entries and states. --- */

/* Returns false if the request does not decode. Nearly all requests are within
 * the limits, and so need no search for a field that exceeds its own. */
static bool
request_load(const struct type *shape, struct slice bytes, struct arena *arena,
    void *request, const struct field **excess)
{
	if (type_decode_all(shape, bytes, arena, request) == ERR_OK)
		return (true);
	if (type_load_all(shape, bytes, arena, request) != ERR_OK)
		return (false);
	*excess = type_find_excess(shape, request);
	return (true);
}

bool
loadable_judge(
    const struct state *s, struct slice entry, struct load_risk *risk)
{
	const struct type *shape;
	struct arena arena = { 0 };
	void *request;
	bool is_decoded;
	uint8_t type;

	assert(entry.size > 0);
	*risk = (struct load_risk){ 0 };
	if ((shape = fsm_kind_of(entry.data[0]).entry) == NULL)
		return (fsm_kind_of(entry.data[0]).is_entry_taken);
	type = entry.data[0] & (uint8_t)~FSM_IGNORE_UNKNOWN;
	request = arena_alloc(&arena, shape->size);
	is_decoded = request_load(
	    shape, slice_tail(entry, 1), &arena, request, &risk->excess);
	if (is_decoded) {
		risk->has_full_instance =
		    request_has_full_instance(type, request);
		risk->starts_addresses =
		    !virtual_ips_are_on(s) &&
		    may_start_addresses(type, shape, request);
	}
	arena_deinit(&arena);
	return (is_decoded);
}

const struct field *
loadable_excess_after(const struct state *s, const struct load_risk *entry,
    const struct load_risk *open)
{
	if (entry->excess != NULL)
		return (entry->excess);
	if (entry->has_full_instance &&
	    (virtual_ips_are_on(s) || entry->starts_addresses ||
		open->starts_addresses))
		return (addresses_field());
	if (entry->starts_addresses &&
	    (open->has_full_instance || state_has_full_instance(s)))
		return (addresses_field());
	return (NULL);
}

static const struct field *
table_excess(const struct state *s, enum table table)
{
	const struct field *found = NULL;
	struct arena arena = { 0 };
	const struct row *row;

	STATE_EACH(s, state_tables[table].order, SLICE(""), row) {
		struct object o = object_of_row(row, &arena);

		if ((found = type_find_excess(o.type, o.data)) != NULL)
			break;
		arena_reset(&arena);
	}
	arena_deinit(&arena);
	return (found);
}

const struct field *
loadable_excess_of(const struct state *s)
{
	const struct field *found = NULL;

	for (enum table t = 0; t < TABLE_COUNT && found == NULL; t++)
		if (state_count(s, t) > 0 &&
		    (state_tables[t].type != NULL || t == TABLE_CA))
			found = table_excess(s, t);
	return (found);
}
