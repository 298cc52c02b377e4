/* Members and words of today's Consul in answers; see today.h. */
#include <string.h>

#include "common/codec/type_shape.h"
#include "common/ipc/mark.h"
#include "common/model/api_types.h"
#include "common/model/errors.h"
#include "common/model/mesh/chain_types.h"
#include "today.h"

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

/* A refusal loses the rest of its text too, and gets the status 403. */
static const struct {
	const char *was, *is;
	bool is_refusal;
} words[] = {
	{ "Bad request: ",                        "",                            false },
	{ "an Enterprise feature",                "a Consul Enterprise feature", false },
	{ ACL_DENIED ": Missing node:write",      ACL_DENIED,                    true },
	{ ACL_DENIED ": Missing service:write",   ACL_DENIED,                    true },
	{ "Reading keyring denied by ACLs",       ACL_DENIED,                    true },
	{ "Modifying keyring denied due to ACLs", ACL_DENIED,                    true },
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

void
today_reword(const struct config *config, struct response *out)
{
	if (!today(config, TODAY_error_texts) || out->status < 400 ||
	    out->content != CONTENT_TEXT || out->body.size == 0)
		return;
	for (size_t i = 0; i < COUNT_OF(words); i++) {
		struct slice text = buf_slice(&out->body);
		const char *was = words[i].was;
		size_t size = strlen(was), before;
		const uint8_t *at = memmem(text.data, text.size, was, size);
		struct buf made = { 0 };

		/* Without a reason the words are quoted from the request. */
		if (at == NULL ||
		    (words[i].is_refusal && out->acl_reason.size == 0))
			continue;
		before = (size_t)(at - text.data);
		buf_put_slice(&made, slice_head(text, before));
		buf_put_text(&made, words[i].is);
		if (words[i].is_refusal)
			out->status = 403;
		else
			buf_put_slice(&made, slice_tail(text, before + size));
		buf_deinit(&out->body);
		out->body = made;
	}
	if (slice_ends_with(buf_slice(&out->body), SLICE(ACL_DENIED)))
		mark_put_lack(&out->body, out->acl_reason);
	if (today(config, TODAY_before_bootstrap))
		bootstrap_tell(out);
}
