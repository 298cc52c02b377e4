/* The reads that agents follow; see followed.h. */
#include <assert.h>
#include <string.h>

#include "catalogd/catalogd.h"
#include "followed.h"

union followed_request {
	struct dc_specific_request all;
	struct service_specific_request service;
	struct node_specific_request node;
	struct checks_in_state_request state;
	struct key_request key;
	struct key_list_request keys;
};

enum realm
followed_realm(enum method method)
{
	switch (method) {
	case METHOD_Catalog_ListNodes:
	case METHOD_Catalog_ListServices:
	case METHOD_Catalog_NodeServiceList:
	case METHOD_Catalog_NodeServices:
	case METHOD_Catalog_ServiceNodes:
	case METHOD_Health_ChecksInState:
	case METHOD_Health_NodeChecks:
	case METHOD_Health_ServiceChecks:
	case METHOD_Health_ServiceNodes:
		return (REALM_CATALOG);
	case METHOD_KVS_Get:
	case METHOD_KVS_List:
	case METHOD_KVS_ListKeys:
		return (REALM_KEYS);
	default:
		return (REALM_COUNT);
	}
}

bool
followed_is_list(enum method method)
{
	return (method == METHOD_Catalog_ListNodes ||
		method == METHOD_Catalog_ListServices ||
		method == METHOD_Health_ChecksInState ||
		method == METHOD_KVS_List || method == METHOD_KVS_ListKeys);
}

static const void *
member_at(const void *request, size_t offset)
{
	assert(offset != SIZE_MAX);
	return ((const char *)request + offset);
}

const struct query_options *
followed_options(
    const struct catalogd *c, enum method method, const void *request)
{
	return (member_at(request, c->forwarding.methods[method].options));
}

bool
followed_is_ours(
    const struct catalogd *c, enum method method, const void *request)
{
	const struct slice *datacenter;

	if (followed_realm(method) == REALM_COUNT)
		return (false);
	datacenter =
	    member_at(request, c->forwarding.methods[method].datacenter);
	return (!router_is_remote(c, *datacenter));
}

bool
followed_is_near(enum method method, const void *request)
{
	size_t at =
	    type_offset(method_rows[method].request, KIND_STRUCT, "Source");
	const struct query_source *source;

	if (at == SIZE_MAX)
		return (false);
	source = member_at(request, at);
	return (source->node.size > 0);
}

void
followed_put_name(const struct catalogd *c, enum method method,
    const void *request, struct slice token, struct buf *out)
{
	const struct type *type = method_rows[method].request;
	const struct query_options options = { .token = token,
		.allow_stale = true,
		.filter = followed_options(c, method, request)->filter };
	union followed_request copy;

	assert(method <= UINT8_MAX); /* the reads come early in METHODS */
	assert(type->size <= sizeof(copy));
	memcpy(&copy, request, type->size);
	memcpy((char *)&copy + c->forwarding.methods[method].options, &options,
	    sizeof(options));
	buf_put_u8(out, (uint8_t)method);
	type_encode(type, &copy, out);
}

struct slice
followed_token(const struct catalogd *c, struct slice name, struct arena *arena)
{
	enum method method = name.data[0];
	union followed_request request;
	enum err err = type_decode_all(
	    method_rows[method].request, slice_tail(name, 1), arena, &request);

	assert(err == ERR_OK); /* as it was when the read came in */
	return (followed_options(c, method, &request)->token);
}
