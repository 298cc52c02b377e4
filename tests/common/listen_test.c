/* `::` takes IPv4 as well, unless IPv4 addresses are opened on its port. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/daemon/listen.h"
#include "tests/lib/tap.h"

static int
port_of(int fd)
{
	struct sockaddr_in6 at;
	socklen_t size = sizeof(at);

	CHECK_EQ(getsockname(fd, (struct sockaddr *)&at, &size), 0);
	return (ntohs(at.sin6_port));
}

/* Connect over IPv4. Returns 0 or an errno. */
static int
connect_v4(int type, int port)
{
	struct sockaddr_in to = { .sin_family = AF_INET,
		.sin_port = htons((uint16_t)port) };
	int fd = socket(AF_INET, type, 0), error = 0;

	to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	if (connect(fd, (struct sockaddr *)&to, sizeof(to)) != 0 ||
	    send(fd, "x", 1, MSG_NOSIGNAL) != 1 ||
	    (recv(fd, &(char){ 0 }, 1, MSG_DONTWAIT) < 0 && errno != EAGAIN))
		error = errno;
	close(fd);
	return (error);
}

static void
test_both_families(void)
{
	int tcp = listen_tcp("::", 0, "HTTP", false);
	int udp = listen_udp("::", 0, "DNS", false);

	CHECK_EQ(connect_v4(SOCK_STREAM, port_of(tcp)), 0);
	CHECK_EQ(connect_v4(SOCK_DGRAM, port_of(udp)), 0);
	close(tcp);
	close(udp);
}

/* Close a socket of both families, and return its port. The port that the
 * kernel picks for IPv6 alone may be another program's in IPv4. */
static int
port_freed(int fd)
{
	int port = port_of(fd);

	close(fd);
	return (port);
}

static void
test_beside_v4(void)
{
	int tcp = listen_tcp(
	    "::", port_freed(listen_tcp("::", 0, "HTTP", false)), "HTTP", true);
	int udp = listen_udp(
	    "::", port_freed(listen_udp("::", 0, "DNS", false)), "DNS", true);

	CHECK_EQ(connect_v4(SOCK_STREAM, port_of(tcp)), ECONNREFUSED);
	CHECK_EQ(connect_v4(SOCK_DGRAM, port_of(udp)), ECONNREFUSED);
	close(listen_tcp("0.0.0.0", port_of(tcp), "HTTP", true));
	close(listen_udp("127.0.0.1", port_of(udp), "DNS", true));
	close(tcp);
	close(udp);
}

static void
check_unmap(const char *from, int family, const char *to)
{
	struct sockaddr_storage peer = { .ss_family = AF_INET6 };
	struct sockaddr_in6 *v6 = (void *)&peer;
	struct sockaddr_in *v4 = (void *)&peer;
	char text[INET6_ADDRSTRLEN] = "";

	v6->sin6_port = htons(8500);
	CHECK_EQ(inet_pton(AF_INET6, from, &v6->sin6_addr), 1);
	listen_unmap(&peer);
	CHECK_EQ(peer.ss_family, family);
	CHECK_EQ(ntohs(v4->sin_port), 8500);
	inet_ntop(family,
	    family == AF_INET ? (void *)&v4->sin_addr : &v6->sin6_addr, text,
	    sizeof(text));
	CHECK(strcmp(text, to) == 0);
}

static void
test_unmap(void)
{
	check_unmap("::ffff:10.0.0.1", AF_INET, "10.0.0.1");
	check_unmap("fd00::1", AF_INET6, "fd00::1");
}

/* The kernel cuts the size down to net.core.rmem_max, so compare with a socket
 * that asks for memberlist's size. */
static void
test_udp_buffer(void)
{
	int udp = listen_udp("127.0.0.1", 0, "serf_lan", false);
	int other = socket(AF_INET, SOCK_DGRAM, 0);
	int got = 0, expected = 2 * 1024 * 1024;
	socklen_t size = sizeof(got);

	CHECK_EQ(setsockopt(other, SOL_SOCKET, SO_RCVBUF, &expected, size), 0);
	CHECK_EQ(getsockopt(other, SOL_SOCKET, SO_RCVBUF, &expected, &size), 0);
	CHECK_EQ(getsockopt(udp, SOL_SOCKET, SO_RCVBUF, &got, &size), 0);
	CHECK_EQ(got, expected);
	close(udp);
	close(other);
}

int
main(void)
{
	RUN(test_both_families);
	RUN(test_beside_v4);
	RUN(test_unmap);
	RUN(test_udp_buffer);
	return (tap_done());
}
