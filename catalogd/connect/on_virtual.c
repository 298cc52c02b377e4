/* The methods of virtual addresses; see on_virtual.h. */
#include "catalogd/acl/judge.h"
#include "catalogd/catalogd.h"
#include "catalogd/core/index.h"
#include "catalogd/core/ip_owners.h"
#include "catalogd/core/virtual_ips.h"
#include "catalogd/handlers.h"
#include "catalogd/write/unchanged.h"
#include "common/model/virtual_ip.h"
#include "on_virtual.h"

static bool
is_in_use(const struct virtual_ip *ip)
{
	return (ip != NULL && ip->idle_since == 0);
}

/* Rules of ACLs need the stored spelling, and DNS asks in lower case. */
static struct slice
name_needed(const struct virtual_ip *ip, struct slice asked)
{
	return (ip != NULL ? ip->service : asked);
}

/* Returns true, after failing the call, if it may not read this service. */
static bool
read_refuse(const struct state *s, struct call *call, struct slice service)
{
	struct slice name =
	    name_needed(virtual_ip_find(s, &call->arena, service), service);

	if (judge_needs(call, RESOURCE_SERVICE, arena_copy(&call->arena, name),
		ACCESS_READ))
		return (false);
	judge_deny(call);
	return (true);
}

/* The view judges at each read, but only a handler can explain and log a
 * refusal. Everybody may learn that the cluster has no addresses. */
void
on_virtual_address(struct daemon *d, struct call *call, const void *request)
{
	const struct state *s = catalogd_of(d)->state;
	const struct virtual_query *q = request;

	if (q->service.size == 0 || !virtual_ips_are_on(s) ||
	    !read_refuse(s, call, q->service))
		on_read(d, call, request);
}

static const struct virtual_ip *
find_by_name(struct view *v, struct slice service)
{
	const struct virtual_ip *ip =
	    virtual_ip_find(v->state, v->arena, service);

	if (!judge_allows(v->call, RESOURCE_SERVICE, name_needed(ip, service),
		ACCESS_READ))
		v->refusal = ACL_DENIED;
	return (ip);
}

static const struct virtual_ip *
find_by_address(struct view *v, struct slice address)
{
	const struct virtual_ip *ip;
	uint64_t number;

	/* Any instance may claim a ClusterIP. */
	view_raise(v, index_of(v->state, INDEX_SERVICES));
	view_shows(v, GEN_SERVICES_TABLE, SLICE(""));
	view_watches(v, WATCH_VIRTUAL_IPS, SLICE(""));
	if (virtual_ip_parse(address, &number))
		ip = virtual_ip_at(v->state, v->arena, number);
	else
		ip = virtual_ip_find(v->state, v->arena,
		    ip_owners_find(v->state, v->arena,
			virtual_ip_claimable(address, v->arena)));
	v->has_hidden =
	    is_in_use(ip) &&
	    !judge_allows(v->call, RESOURCE_SERVICE, ip->service, ACCESS_READ);
	return (v->has_hidden ? NULL : ip);
}

void
view_virtual_address(struct view *v, const void *request)
{
	const struct virtual_query *q = request;
	struct virtual_found *reply = v->reply;
	const struct virtual_ip *ip = NULL;

	v->index = index_of(v->state, INDEX_VIRTUAL_IPS);
	view_depends(v, GEN_ENTRIES_TABLE, INDEX_VIRTUAL_IPS);
	reply->is_enabled = virtual_ips_are_on(v->state);
	if (!reply->is_enabled)
		return;
	if (q->service.size > 0)
		ip = find_by_name(v, q->service);
	else if (q->address.size > 0)
		ip = find_by_address(v, q->address);
	if (!is_in_use(ip))
		return;
	reply->service = ip->service;
	reply->address = virtual_ip_text(ip->number, v->arena);
}

void
on_virtual_ip_for_service(
    struct daemon *d, struct call *call, const void *request)
{
	const struct state *s = catalogd_of(d)->state;
	const struct service_specific_request *q = request;
	struct text reply = { SLICE("") };
	const struct virtual_ip *ip;

	if (read_refuse(s, call, q->service_name))
		return;
	ip = virtual_ip_find(s, &call->arena, q->service_name);
	if (is_in_use(ip))
		reply.value = virtual_ip_text(ip->number, &call->arena);
	call_answer(call, &text_type, &reply);
}

/* The entry lacks the token of the request. */
void
on_manual_ips(struct daemon *d, struct call *call, const void *request)
{
	const struct manual_ips_request *q = request;
	const struct manual_ips_request entry = { .service = q->service,
		.addresses = q->addresses };

	if (judge_needs(call, RESOURCE_MESH, SLICE(""), ACCESS_WRITE))
		propose_change(catalogd_of(d), call,
		    FSM_VIRTUAL_IP | FSM_IGNORE_UNKNOWN,
		    &manual_ips_request_type, &entry);
	else
		judge_deny(call);
}
