/*
 * The return of instances to servers; see shared_return.h.
 *
 * Tests  tests/catalogd/machine_nodes_test.c
 */
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/service.h"
#include "catalogd/core/catalog/traffic_mark.h"
#include "common/model/maintenance_id.h"
#include "replicas.h"
#include "shared_return.h"

/* An ID that would be too long stays as it is. The server then refuses it. */
static struct slice
id_qualify(struct arena *arena, struct slice id, struct slice address)
{
	struct slice name = replicas_name(arena, id, address);

	return (name.size <= NAME_BYTES_MAX / 2 ? name : id);
}

/* Returns the ID at a server for a check of an instance that gets `id` there. */
static struct slice
check_id_at(const struct state *s, struct arena *arena, struct slice server,
    const struct service_row *service, struct slice id, struct slice check_id)
{
	const struct row *holder = check_find(s, arena, server, check_id);
	struct slice named;

	if (maintenance_id_parse(check_id, &named))
		return (slice_equal(named, service->id)
			    ? replicas_maintenance_id(arena, id)
			    : check_id);
	if (slice_equal(id, service->id) &&
	    (holder == nullptr ||
		slice_equal_fold(CHECK_OF(holder)->service_id, id)))
		return (check_id);
	return (id_qualify(arena, check_id, service->address));
}

struct shared_instance
shared_return_read(const struct state *s, struct arena *arena,
    const struct row *instance, struct slice server)
{
	const struct service_row *service = SERVICE_OF(instance);
	const struct shared_record *record =
	    sharing_record_of(s, arena, instance);
	struct shared_instance one =
	    sharing_instance_of(s, arena, service->node, service->id);

	one.key = shared_key_of(arena, service->node, service->id);
	if (!record->is_caller_local)
		one.owner = record->owner;
	if (!shared_node_is_of_machine(service->node))
		return (one);
	if (one.is_replica)
		one.id = id_qualify(arena, one.id, service->address);
	one.service->id = one.id;
	for (size_t i = 0; i < one.checks.count; i++) {
		struct health_check *check = &one.checks.items[i].check;

		check->service_id = one.id;
		check->check_id = check_id_at(
		    s, arena, server, service, one.id, check->check_id);
	}
	return (one);
}

/* The server repeats the entry if it has missed the answer. */
enum err
shared_return_apply(struct state *s, const struct shared_entry *e)
{
	struct slice node = slice_or(e->node, SHARED_NODE);
	struct slice id = e->node.size > 0 ? e->id : e->service->id;
	struct row *row = sharing_service_find(s, &s->arena, node, id);
	struct shared_instance one;

	if (row == nullptr)
		return (service_find(s, &s->arena, e->server, e->service->id) !=
				nullptr
			    ? ERR_OK
			    : ERR_NOT_FOUND);
	if (sharing_mode(s, &s->arena) != SHARING_ENDING ||
	    sharing_has_node(s, &s->arena, e->server) ||
	    SERVICE_OF(row)->indexes.modify_index !=
		e->service->indexes.modify_index ||
	    sharing_has_sessions(s, &s->arena, node, id))
		return (ERR_NOT_FOUND);
	one = shared_return_read(s, &s->arena, row, e->server);
	if (!slice_equal_fold(one.id, e->service->id))
		return (ERR_NOT_FOUND);
	if (service_set(s, e->server, one.service) != ERR_OK)
		return (state_refuse_in(s, "failed inserting service: "));
	for (size_t i = 0; i < one.checks.count; i++)
		if (sharing_check_store(s, e->server, e->service->id,
			one.checks.items[i].check) != ERR_OK)
			return (ERR_REFUSED);
	traffic_mark_move(s, SERVICE_OF(row), e->server, one.id);
	service_delete(s, row);
	return (ERR_OK);
}
