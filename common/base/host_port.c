/* Hosts and ports; see host_port.h. */
#include "host_port.h"

#define MISSING_PORT "missing port in address"

/* `host` is the text before its last colon. */
static const char *
fault_of(struct slice text, struct slice host)
{
	size_t end = slice_find(text, ']', 0);

	if (!slice_starts_with(host, SLICE("[")))
		return (slice_find(host, ':', 0) == SIZE_MAX
			    ? NULL
			    : "too many colons in address");
	if (end == SIZE_MAX)
		return ("missing ']' in address");
	return (end + 1 == host.size ? NULL : MISSING_PORT);
}

bool
host_port_split(struct slice text, struct host_and_port *out)
{
	size_t port_at = text.size;
	struct slice host;

	while (port_at > 0 && text.data[port_at - 1] != ':')
		port_at--;
	if (port_at == 0) {
		*out = (struct host_and_port){ text, SLICE(""), MISSING_PORT };
		return (false);
	}
	host = slice_head(text, port_at - 1);
	*out = (struct host_and_port){ host, slice_tail(text, port_at),
		fault_of(text, host) };
	if (slice_starts_with(host, SLICE("[")) &&
	    slice_ends_with(host, SLICE("]")))
		out->host = slice(host.data + 1, host.size - 2);
	return (true);
}
