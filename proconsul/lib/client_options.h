/* The flags that commands share. They fill a struct client_options (client.h),
 * which is the first member of every command's options. */
#ifndef PROCONSUL_CLIENT_OPTIONS_H
#define PROCONSUL_CLIENT_OPTIONS_H

#include "client.h"

/* clang-format off */
#define CLIENT_FLAG(kind, name, member, value, help)                           \
	{ name, FLAG_##kind, offsetof(struct client_options, member), value,   \
	    help, NULL, true }

#define CLIENT_FLAGS                                                           \
	CLIENT_FLAG(TEXT, "http-addr", http_addr, "address",                   \
	    "Where the agent's HTTP API is: host:port, http://host:port, "     \
	    "https://host:port or unix:///path. Environment: "                 \
	    "CONSUL_HTTP_ADDR. The default is http://127.0.0.1:8500; with "    \
	    "CONSUL_HTTP_SSL=true, https."),                                   \
	CLIENT_FLAG(TEXT, "token", token, "value",                             \
	    "ACL token to send. Environment: CONSUL_HTTP_TOKEN. Without a "    \
	    "token, the agent uses its default token."),                       \
	CLIENT_FLAG(TEXT, "token-file", token_file, "value",                   \
	    "File that contains the ACL token to send. It takes precedence "   \
	    "over -token. Environment: CONSUL_HTTP_TOKEN_FILE."),              \
	CLIENT_FLAG(TEXT, "ca-file", ca_file, "value",                         \
	    "File with the CA certificate that verifies the agent's TLS "      \
	    "certificate. Environment: CONSUL_CACERT."),                       \
	CLIENT_FLAG(TEXT, "ca-path", ca_path, "value",                         \
	    "Directory of CA certificates that verify the agent's TLS "        \
	    "certificate. Environment: CONSUL_CAPATH."),                       \
	CLIENT_FLAG(TEXT, "client-cert", client_cert, "value",                 \
	    "File with the client certificate to present if the agent asks "   \
	    "for one. Environment: CONSUL_CLIENT_CERT."),                      \
	CLIENT_FLAG(TEXT, "client-key", client_key, "value",                   \
	    "File with the key of -client-cert. Environment: "                 \
	    "CONSUL_CLIENT_KEY."),                                             \
	CLIENT_FLAG(TEXT, "tls-server-name", tls_server_name, "value",         \
	    "Name to expect in the agent's certificate, instead of its "       \
	    "address. Environment: CONSUL_TLS_SERVER_NAME.")

#define SERVER_FLAGS                                                           \
	CLIENT_FLAG(TEXT, "datacenter", datacenter, "value",                   \
	    "Datacenter to query. The default is the agent's datacenter."),    \
	CLIENT_FLAG(BOOL_VAR, "stale", is_stale, "",                           \
	    "Let any server answer, not only the leader. This is faster, but " \
	    "the answer may be stale. Writes are not affected.")

#define NAMESPACE_FLAG                                                         \
	{ "namespace", FLAG_TEXT, offsetof(struct client_options, name_space), \
	    "default",                                                         \
	    "Namespace to query. Namespaces exist only in Consul Enterprise, " \
	    "so the agent rejects any value.", NULL, false }

#define FLAGS_END { NULL, FLAG_BOOL, 0, NULL, NULL, NULL, false }
/* For a command that takes none of the flags above. */
#define NO_CLIENT_FLAGS FLAGS_END
/* clang-format on */

#endif
