/* Hosts and ports, and the TCP sockets of the proxy; see proxy.h. */
#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "common/base/host_port.h"
#include "proconsul/lib/files.h"
#include "proconsul/lib/host.h"
#include "proxy.h"

#define KEEPALIVE_S 15 /* as in Go */

bool
endpoint_parse(struct arena *arena, const char *text, struct endpoint *out,
    struct buf *why)
{
	struct host_and_port parts;
	int64_t port;

	if (!host_port_split(slice_of_text(text), &parts))
		return (FAIL(why, false, "address %s: %s", text, parts.fault));
	if (flag_parse_int(arena_text(arena, parts.port), &port, why) != ERR_OK)
		return (false);
	if (port < 1 || port > UINT16_MAX)
		return (FAIL(why, false, "address %s: invalid port", text));
	*out = (struct endpoint){ arena_text(arena, parts.host), (int)port };
	return (true);
}

const char *
endpoint_text(struct run *run, struct endpoint e)
{
	return (run_printf(run,
	    strchr(e.host, ':') != NULL ? "[%s]:%d" : "%s:%d", e.host, e.port));
}

static void
option_set(int fd, int level, int name, int value)
{
	(void)setsockopt(fd, level, name, &value, sizeof(value));
}

/* Accepted sockets inherit the options, so the relay need not set any. */
static bool
socket_start(int fd, const struct addrinfo *at, bool listens)
{
	option_set(fd, IPPROTO_TCP, TCP_NODELAY, 1);
	option_set(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
	option_set(fd, IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_S);
	option_set(fd, IPPROTO_TCP, TCP_KEEPINTVL, KEEPALIVE_S);
	if (!listens)
		return (connect(fd, at->ai_addr, at->ai_addrlen) == 0 ||
			errno == EINPROGRESS);
	option_set(fd, SOL_SOCKET, SO_REUSEADDR, 1);
	if (at->ai_family == AF_INET6)
		option_set(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
	return (bind(fd, at->ai_addr, at->ai_addrlen) == 0 &&
		listen(fd, SOMAXCONN) == 0);
}

static int
socket_open(struct run *run, struct endpoint e, bool listens)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM }, *all;
	const struct addrinfo *at;
	int fd, error;

	error =
	    getaddrinfo(e.host, run_printf(run, "%d", e.port), &hints, &all);
	if (error != 0)
		return (FAIL(&run->why, -1, "lookup %s: %s", e.host,
		    gai_strerror(error)));
	at = host_prefer_ipv4(all);
	fd = socket(
	    at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0 || !socket_start(fd, at, listens)) {
		error = errno;
		buf_printf(&run->why,
		    "%s tcp %s: ", listens ? "listen" : "dial",
		    endpoint_text(run, e));
		errno_put(&run->why, error);
		if (fd >= 0)
			close(fd);
		fd = -1;
	}
	freeaddrinfo(all);
	return (fd);
}

int
endpoint_listen(struct run *run, struct endpoint e)
{
	int fd;

	if (*e.host != '\0' && strcmp(e.host, "0.0.0.0") != 0)
		return (socket_open(run, e, true));
	/* As in Go, any address means both families, if the host has IPv6. */
	fd = socket_open(run, (struct endpoint){ "::", e.port }, true);
	if (fd >= 0)
		return (fd);
	buf_reset(&run->why);
	return (socket_open(run, (struct endpoint){ "0.0.0.0", e.port }, true));
}

int
endpoint_dial(struct run *run, struct endpoint e)
{
	if (*e.host == '\0')
		e.host = "127.0.0.1";
	return (socket_open(run, e, false));
}
