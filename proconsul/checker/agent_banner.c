/*
 * The lines that Consul prints before its log and at its end, letter by letter,
 * and one more that names our release.
 *
 * Source  docs/consul/cli.md 2
 */
#include <string.h>

#include "agent_banner.h"
#include "common/base/release.h"
#include "common/config/config_check.h"

static const char *
truth(bool is_true)
{
	return (is_true ? "true" : "false");
}

static void
clients_put(const struct config *c, struct buf *out)
{
	size_t i;

	buf_printf(out, "%18s: [", "Client Addr");
	for (i = 0; i < c->client_addresses.count; i++)
		buf_printf(
		    out, "%s%s", i > 0 ? " " : "", c->client_addresses.text[i]);
	buf_printf(out, "] (HTTP: %d, HTTPS: %d, gRPC: %d, ", c->http_port,
	    c->https_port, c->grpc_port);
	if (c->grpc_tls_port > 0)
		buf_printf(out, "gRPC-TLS: %d, ", c->grpc_tls_port);
	buf_printf(out, "DNS: %d)\n", c->dns_port);
}

void
agent_banner_head_put(const struct config *c, struct buf *out)
{
	buf_printf(out, "==> Starting Consul agent...\n");
	buf_printf(out, "%18s: '%s'\n", "Version", c->version);
	buf_printf(out, "%18s: 'proconsul %s'\n", "Release", release_text());
	buf_printf(out, "%18s: '", "Node ID");
}

void
agent_banner_tail_put(const struct config *c, struct buf *out)
{
	buf_put_text(out, "'\n");
	buf_printf(out, "%18s: '%s'\n", "Node name", c->node_name);
	buf_printf(out, "%18s: '%s' (Segment: '%s')\n", "Datacenter",
	    c->datacenter, c->is_server ? "<all>" : "");
	buf_printf(out, "%18s: %s (Bootstrap: %s)\n", "Server",
	    truth(c->is_server), truth(c->has_bootstrap));
	clients_put(c, out);
	buf_printf(out, "%18s: %s (LAN: %d, WAN: %d)\n", "Cluster Addr",
	    c->advertise_address, c->serf_lan_port, c->serf_wan_port);
	buf_printf(out,
	    "%18s: Gossip: %s, TLS-Outgoing: %s, TLS-Incoming: %s, "
	    "Auto-Encrypt-TLS: %s\n",
	    "Encrypt", truth(c->keys.encrypt.size > 0 || config_has_keyring(c)),
	    truth(c->tls[TLS_RPC].verify_outgoing),
	    truth(c->keys.verify_incoming),
	    truth(c->keys.auto_encrypt.tls || c->keys.auto_encrypt.allow_tls));
	buf_printf(out, "\n==> Log data will now stream in as it occurs:\n\n");
}

static void
listener_put(struct buf *out, const char *protocol, const char *address,
    int port, const char *network)
{
	if (strncmp(address, "unix://", 7) == 0)
		buf_printf(out, "protocol=%s address=%s network=unix\n",
		    protocol, address + 7);
	else
		buf_printf(out,
		    strchr(address, ':') != NULL
			? "protocol=%s address=[%s]:%d network=%s\n"
			: "protocol=%s address=%s:%d network=%s\n",
		    protocol, address, port, network);
}

void
agent_listeners_put(const struct config *c, struct buf *out)
{
	size_t i;

	for (i = 0; c->dns_port > 0 && i < c->dns_addresses.count; i++) {
		listener_put(
		    out, "DNS", c->dns_addresses.text[i], c->dns_port, "tcp");
		listener_put(
		    out, "DNS", c->dns_addresses.text[i], c->dns_port, "udp");
	}
	for (i = 0; c->http_port > 0 && i < c->http_addresses.count; i++)
		listener_put(out, "HTTP", c->http_addresses.text[i],
		    c->http_port, "tcp");
	for (i = 0; c->https_port > 0 && i < c->https_addresses.count; i++)
		listener_put(out, "HTTPS", c->https_addresses.text[i],
		    c->https_port, "tcp");
}
