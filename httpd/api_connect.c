/*
 * Endpoints of Connect, which is off: they check the request and then refuse
 * it, as Consul does. docs/consul/http.md 16.
 */
#include "api.h"
#include "ask.h"
#include "common/data/local_types.h"

static void
render_refusal(const struct view *view, const void *const *replies,
    struct arena *arena, struct response *out)
{
	static const struct query_meta unknown;

	(void)replies;
	(void)arena;
	response_text(
	    out, 500, "Connect must be enabled in order to use this endpoint");
	if (view->flags & VIEW_META_ON_ERROR)
		response_meta(out, &unknown);
}

static void
connect_refuse(struct request *r)
{
	struct response out = { 0 };
	struct view view = { 0 };

	if (r->route->flags & ROUTE_META_ON_ERROR)
		view.flags = VIEW_META_ON_ERROR;
	render_refusal(&view, NULL, NULL, &out);
	request_answer(r, &out);
}

/* Check the syntax of the body, then refuse the request. */
void
api_discovery_chain(struct request *r)
{
	struct query_options options = { 0 };
	struct empty body;

	if (!request_options(r, &options))
		return;
	if (r->argument.size == 0)
		request_text(r, 400, "Bad request: Missing chain name");
	else if (r->head->method == HTTP_GET ||
		 request_decode(r, JSON_API_LAX, &empty_type, &body,
		     "Bad request: Request decoding failed: "))
		connect_refuse(r);
}
