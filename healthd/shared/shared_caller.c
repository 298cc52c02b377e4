/* Who calls, and what about; see shared_caller.h. */
#include "common/base/ip.h"
#include "common/model/errors.h"
#include "shared_caller.h"

#define SUBJECT(is_check, id, q)                                   \
	((struct subject){ is_check, id, (q)->token, &(q)->sender, \
	    GRANT(call, &h->local, q) })

struct subject
subject_of(const struct healthd *h, struct call *call, const void *request)
{
	const struct agent_register_service *service = request;
	const struct agent_maintenance *maintenance = request;
	const struct agent_register_check *check = request;
	const struct agent_check_update *update = request;
	const struct agent_id *removal = request;

	switch (call->method) {
	case METHOD_Agent_RegisterService:
		return (SUBJECT(false,
		    slice_or(service->service.id, service->service.name),
		    service));
	case METHOD_Agent_DeregisterService:
		return (SUBJECT(false, removal->id, removal));
	case METHOD_Agent_ServiceMaintenance:
		return (SUBJECT(false, maintenance->service_id, maintenance));
	case METHOD_Agent_RegisterCheck:
		return (SUBJECT(false, check->check.service_id, check));
	case METHOD_Agent_DeregisterCheck:
		return (SUBJECT(true, removal->id, removal));
	default:
		return (SUBJECT(true, update->check_id, update));
	}
}

/* All programs of a server's machine are one caller, whatever address they have
 * connected from. With ?if-node=shared-services such a program asks as any
 * other caller does. */
struct shared_caller
caller_of(const struct healthd *h, const struct agent_sender *sender,
    struct arena *arena)
{
	struct slice own = slice_of_text(h->daemon->config->advertise_address);

	if (!sender->is_local)
		return ((struct shared_caller){ .address = sender->address });
	return ((struct shared_caller){
	    .address = ip_text(ip_unmap(ip_parse(own)), arena),
	    .server = slice_equal(sender->node, SHARED_NODE)
			  ? SLICE("")
			  : h->local.config.node });
}

struct slice
copy_name_of(struct arena *arena, struct slice id, struct slice address)
{
	return (arena_printf(
	    arena, "%.*s@%.*s", SLICE_ARGS(id), SLICE_ARGS(address)));
}

bool
sharing_is_unsupported(struct slice error)
{
	return (error_kind(error) == ERROR_NO_METHOD ||
		error_kind(error) == ERROR_OTHER_BUILD);
}

void
instance_locate(struct healthd *h, const struct agent_sender *sender,
    struct slice address, locate_fn *done, void *arg)
{
	struct ip ip = ip_unmap(ip_parse(address));
	struct arena arena = {};
	struct slice caller = caller_of(h, sender, &arena).address;
	struct location plain = { .is_known = ip.size > 0 };

	if (sender->is_remote && (plain.is_known || caller.size == 0)) {
		plain.is_caller =
		    plain.is_known && slice_equal(ip_text(ip, &arena), caller);
		done(arg, &plain);
	} else {
		locate(h, address, caller, done, arg);
	}
	arena_deinit(&arena);
}

bool
location_is_callers(const struct location *at)
{
	return (at->is_caller || (at->is_here && at->is_caller_here));
}
