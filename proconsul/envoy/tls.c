/*
 * TLS in the bootstrap: towards the agent, and of the Prometheus listener; see
 * envoy.h. Private keys are named by their files, and are never in the text.
 */
#include "common/base/ip.h"
#include "envoy.h"

/* clang-format off */
static const char v2_format[] = JSON({"common_tls_context": {
	"validation_context": {"trusted_ca": {"inline_string": "$1"}}
}});

/* As a client, Envoy offers TLS 1.3 only if it is told to. */
static const char socket_format[] = JSON({"name": "tls", "typed_config": {
	"@type": "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.$1TlsContext",
	"common_tls_context": {
		"tls_params": {"tls_maximum_protocol_version": "TLSv1_3"} $2 $3 $4
	} $5
}});

static const char pair_format[] = JSON([{
	"certificate_chain": {"filename": "$1"}, "private_key": {"filename": "$2"}
}]);

static const char trust_format[] =
	JSON({"trusted_ca": {"inline_string": "$1"} $2});

static const char name_format[] =
	JSON({"san_type": "$1", "matcher": {"exact": "$2"}});
/* clang-format on */

static const char *
pair_member(struct run *run, const struct key_files *files)
{
	if (*files->certificate == '\0')
		return ("");
	return (text_member(run, "tls_certificates",
	    FILL(run, pair_format, text_escape(run, files->certificate),
		text_escape(run, files->key))));
}

static const char *
trust_member(struct run *run, const char *authorities, const char *names)
{
	if (*authorities == '\0')
		return ("");
	return (text_member(run, "validation_context",
	    FILL(run, trust_format, text_escape(run, authorities),
		text_member(run, "match_typed_subject_alt_names",
		    text_enclose(run, "[]", names)))));
}

static const char *
names_accepted(struct run *run, const struct bootstrap *b)
{
	const char *names = "";

	for (size_t i = 0; i < b->agent_names.count; i++) {
		const char *name = b->agent_names.items[i];

		names = text_join(run, names,
		    FILL(run, name_format,
			ip_is_valid(slice_of_text(name)) ? "IP_ADDRESS" : "DNS",
			text_escape(run, name)));
	}
	return (names);
}

const char *
tls_of_agent(struct run *run, const struct bootstrap *b)
{
	const char *sni = "";

	if (!b->uses_tls)
		return ("");
	if (!is_v3(b))
		return (text_member(run, "tls_context",
		    FILL(run, v2_format, text_escape(run, b->authorities))));
	if (b->agent_names.count > 0 &&
	    !ip_is_valid(slice_of_text(b->agent_names.items[0])))
		sni = text_escape(run, b->agent_names.items[0]);
	return (text_member(run, "transport_socket",
	    FILL(run, socket_format, "Upstream",
		text_member(run, "alpn_protocols", "[\"h2\"]"),
		pair_member(run, &b->own_files),
		trust_member(run, b->authorities, names_accepted(run, b)),
		text_member(run, "sni", text_enclose(run, "\"\"", sni)))));
}

const char *
tls_of_prometheus(struct run *run, const struct prometheus *p)
{
	if (*p->files.certificate == '\0')
		return ("");
	return (text_member(run, "transport_socket",
	    FILL(run, socket_format, "Downstream", "",
		pair_member(run, &p->files),
		trust_member(run, p->authorities, ""),
		text_member(run, "require_client_certificate", "false"))));
}
