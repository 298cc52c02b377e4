/* Hosts and ports as users write them; see host.h. */
#include "host.h"

#include "common/base/host_port.h"

bool
host_split(
    struct run *run, const char *text, const char **host, const char **port)
{
	struct host_and_port parts;

	if (!host_port_split(slice_of_text(text), &parts) ||
	    parts.fault != NULL)
		return (run_explain(run, "address %s: %s", text, parts.fault));
	*host = arena_text(&run->arena, parts.host);
	*port = arena_text(&run->arena, parts.port);
	return (true);
}

bool
host_port_parse(struct run *run, const char *text, int *port)
{
	char *end;
	long number = strtol(text, &end, 10);

	if (end == text || *end != '\0' || number < 0 || number > UINT16_MAX)
		return (
		    run_explain(run, "invalid port %s", run_quote(run, text)));
	*port = (int)number;
	return (true);
}

const struct addrinfo *
host_prefer_ipv4(const struct addrinfo *all)
{
	for (const struct addrinfo *one = all; one != NULL; one = one->ai_next)
		if (one->ai_family == AF_INET)
			return (one);
	return (all);
}

bool
host_resolve(struct run *run, const char **host)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM }, *all;
	char *ip = arena_alloc(&run->arena, NI_MAXHOST);
	int error;

	if (**host == '\0')
		return (true);
	error = getaddrinfo(*host, NULL, &hints, &all);
	if (error == 0) {
		const struct addrinfo *one = host_prefer_ipv4(all);

		error = getnameinfo(one->ai_addr, one->ai_addrlen, ip,
		    NI_MAXHOST, NULL, 0, NI_NUMERICHOST);
		freeaddrinfo(all);
	}
	if (error != 0)
		return (run_explain(run, "lookup %s: %s", *host,
		    error == EAI_NONAME ? "no such host"
					: gai_strerror(error)));
	*host = ip;
	return (true);
}
