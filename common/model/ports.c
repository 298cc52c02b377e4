/* The named ports of a service; see ports.h. */
#include "ports.h"

int64_t
ports_main(int64_t port, const struct service_newer *newer)
{
	for (size_t i = 0; port == 0 && i < newer->ports.count; i++)
		if (newer->ports.items[i].is_default)
			port = newer->ports.items[i].port;
	return (port);
}

const char *
ports_fault(const struct node_service *s)
{
	const struct service_port *ports = s->newer.ports.items;
	size_t defaults = 0;

	for (size_t i = 0; i < s->newer.ports.count; i++) {
		if (ports[i].name.size == 0)
			return ("Ports.Name cannot be empty");
		if (ports[i].port < 1 || ports[i].port > UINT16_MAX)
			return ("Ports.Port must be between 1 and 65535");
		for (size_t j = 0; j < i; j++)
			if (slice_equal(ports[i].name, ports[j].name))
				return ("Ports.Name has to be unique");
		if (ports[i].is_default && s->port != 0 &&
		    s->port != ports[i].port)
			return ("Port must be omitted, or equal to the port "
				"that is marked as the default in Ports");
		defaults += ports[i].is_default;
	}
	if (s->newer.ports.count > 0 && defaults != 1)
		return (
		    "exactly one entry in Ports must be marked as the default");
	return (NULL);
}
