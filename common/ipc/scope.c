/* The scope of a read; see scope.h. */
#include "scope.h"

bool
scope_of(enum method method, const void *request, struct slice *name)
{
	const struct service_specific_request *service = request;
	const struct key_request *key = request;

	if (method == METHOD_Health_ServiceNodes) {
		*name = service->service_name;
		return (!service->connect && !service->ingress);
	}
	if (method != METHOD_KVS_Get)
		return (false);
	*name = key->key;
	while (name->size > 0 && name->data[name->size - 1] != '/')
		name->size--;
	return (true);
}
