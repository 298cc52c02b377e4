/* Endpoints that we do not implement yet answer 501 with their name. */
#include "api.h"

void
api_not_built(struct request *r)
{
	request_text(r, 501, "%.*s %s is not built yet in proconsul",
	    SLICE_ARGS(r->head->method_text), r->route->pattern);
}
