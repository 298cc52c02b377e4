/* Recognises ports that are not those of gossip; see join_port.h. */
#include "join_port.h"

bool
join_port_advise(const struct config *c, bool is_wan, int port, struct buf *out)
{
	const struct {
		const char *use;
		int usual, own;
	} rows[] = {
		{ "server RPC", 8300, c->server_port },
		{ "HTTP", 8500, c->http_port },
		{ "HTTPS", 8501, c->https_port },
		{ "gRPC", 8502, c->grpc_port },
		{ "gRPC with TLS", 8503, c->grpc_tls_port },
		{ "DNS", 8600, c->dns_port },
	};
	int gossip = is_wan ? c->serf_wan_port : c->serf_lan_port;

	if (port <= 0 || gossip <= 0 || port == gossip)
		return (false);
	for (size_t i = 0; i < COUNT_OF(rows); i++)
		if (port == rows[i].usual || port == rows[i].own) {
			buf_printf(out,
			    "port %d is usually for %s; a join needs the "
			    "gossip port, which is %d on this agent",
			    port, rows[i].use, gossip);
			return (true);
		}
	return (false);
}
