/* Advertised addresses on which nothing listens; see unbound.h. */
#include <string.h>
#include <unistd.h>

#include "address.h"
#include "common/config/config.h"
#include "common/metrics/condition.h"
#include "unbound.h"

/* Binding fails if the address is not this machine's, and if a program such as
 * a proxy listens there. Nothing is sent. */
static bool
is_free(const struct endpoint *at)
{
	int family = at->ip_size == 4 ? AF_INET : AF_INET6;
	int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_storage address;
	socklen_t size = endpoint_to_socket(at, family, &address);
	bool is_bound;

	if (fd < 0)
		return (false);
	is_bound = bind(fd, (struct sockaddr *)&address, size) == 0;
	close(fd);
	return (is_bound);
}

static void
port_check(
    const char *part, const char *bound, const char *advertised, int port)
{
	struct endpoint at = { .port = (uint16_t)port };
	char text[ENDPOINT_TEXT_MAX];

	if (strcmp(bound, advertised) != 0 && strcmp(bound, "0.0.0.0") != 0 &&
	    strcmp(bound, "::") != 0 && endpoint_parse_ip(advertised, &at) &&
	    is_free(&at))
		condition_raise_part(FAULT_NOT_LISTENING, part,
		    "the agent advertises %s, but listens only on %s",
		    endpoint_print(&at, text), bound);
}

void
unbound_check(const struct config *c)
{
	port_check("LAN gossip", c->serf_lan_address, c->advertise_address,
	    c->serf_lan_port);
	if (!c->is_server)
		return;
	port_check("server port", c->bind_address, c->advertise_address,
	    c->server_port);
	if (c->serf_wan_port <= 0)
		return;
	port_check("WAN gossip", c->serf_wan_address, c->advertise_wan_address,
	    c->serf_wan_port);
	if (strcmp(c->advertise_wan_address, c->advertise_address) != 0)
		port_check("server port for other datacenters", c->bind_address,
		    c->advertise_wan_address, c->server_port);
}
