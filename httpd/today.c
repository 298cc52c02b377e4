/* Members and words of today's Consul in answers; see today.h. */
#include <string.h>

#include "common/codec/type_shape.h"
#include "common/ipc/mark.h"
#include "common/model/api_types.h"
#include "common/model/errors.h"
#include "common/model/mesh/chain_types.h"
#include "today.h"

#define BAD_REQUEST SLICE("Bad request: ")

/* Requests may have these too (newer_rows.h): programs write back answers. */
/* clang-format off */
static const struct {
	const struct type *type;
	const char *name, *json;
} blanks[] = {
	{ &api_check_type,                "ExposedPort",       "0" },
	{ &api_check_definition_type,     "GRPC",              "\"\"" },
	{ &api_check_definition_type,     "GRPCUseTLS",        "false" },
	{ &api_check_definition_type,     "OSService",         "\"\"" },
	{ &api_check_definition_type,     "TLSServerName",     "\"\"" },
	{ &api_check_definition_type,     "UDP",               "\"\"" },
	{ &chain_target_type,             "TransparentProxy",  "{}" },
	{ &connect_proxy_config_type,     "Mode",              "\"\"" },
	{ &node_service_type,             "PeerName",          "\"\"" },
	{ &query_datacenter_options_type, "Targets",           "null" },
	{ &service_node_type,             "ServiceSocketPath", "\"\"" },
	{ &service_query_type,            "Peer",              "\"\"" },
	{ &prepared_query_execute_response_type, "PeerName",   "\"\"" },
};

/* These refusals become ACL_DENIED, with the status 403. */
static const char *const refusals[] = {
	ACL_DENIED ": Missing node:write",
	ACL_DENIED ": Missing service:write",
	"Reading keyring denied by ACLs",
	"Modifying keyring denied due to ACLs",
};
/* clang-format on */

void
today_show_blanks(const struct config *config)
{
	for (size_t i = 0; i < COUNT_OF(blanks); i++)
		if (today(config, TODAY_blank_members))
			json_show_blank(
			    blanks[i].type, blanks[i].name, blanks[i].json);
}

/* Move the reason for an unknown token from the header into the body. */
static void
bootstrap_tell(struct response *out)
{
	if (!slice_is(out->acl_reason, ACL_NOT_BOOTSTRAPPED) ||
	    !slice_ends_with(buf_slice(&out->body), SLICE(ACL_NOT_FOUND)))
		return;
	out->body.size -= strlen(ACL_NOT_FOUND);
	buf_put_text(&out->body, ACL_NOT_BOOTSTRAPPED ": " ACL_NOT_FOUND);
	out->acl_reason = SLICE("");
}

/* Only the beginning of the text counts, as the rest may quote the request. */
static void
refusal_reword(struct response *out)
{
	struct slice cause = error_cause(buf_slice(&out->body));

	for (size_t i = 0; i < COUNT_OF(refusals); i++) {
		if (!slice_starts_with(cause, slice_of_text(refusals[i])))
			continue;
		out->body.size -= cause.size;
		buf_put_text(&out->body, ACL_DENIED);
		out->status = 403;
		return;
	}
}

void
today_reword(const struct config *config, struct response *out)
{
	if (!today(config, TODAY_error_texts) || out->status < 400 ||
	    out->content != CONTENT_TEXT || out->body.size == 0)
		return;
	if (slice_starts_with(buf_slice(&out->body), BAD_REQUEST))
		buf_drop_front(&out->body, BAD_REQUEST.size);
	if (out->acl_reason.size > 0)
		refusal_reword(out);
	if (slice_ends_with(buf_slice(&out->body), SLICE(ACL_DENIED)))
		mark_put_lack(&out->body, out->acl_reason);
	if (today(config, TODAY_before_bootstrap))
		bootstrap_tell(out);
}
