/* The scope of a read; see scope.h. */
#include "scope.h"

static struct slice
service_of(const struct service_specific_request *q)
{
	if (q->connect || q->ingress || q->service_address.size > 0)
		return (SLICE(""));
	return (q->service_name);
}

bool
scope_of(enum method method, const void *request, struct slice *name)
{
	switch (method) {
	case METHOD_Catalog_ServiceNodes:
	case METHOD_Health_ServiceChecks:
	case METHOD_Health_ServiceNodes:
		*name = service_of(request);
		return (true);
	case METHOD_Catalog_ListNodes:
	case METHOD_Catalog_ListServices:
	case METHOD_Health_ChecksInState:
		*name = SLICE("");
		return (true);
	case METHOD_KVS_Get:
		*name = ((const struct key_request *)request)->key;
		while (name->size > 0 && name->data[name->size - 1] != '/')
			name->size--;
		return (true);
	case METHOD_KVS_List:
		*name = ((const struct key_request *)request)->key;
		return (true);
	case METHOD_KVS_ListKeys:
		*name = ((const struct key_list_request *)request)->prefix;
		return (true);
	default:
		return (false);
	}
}
