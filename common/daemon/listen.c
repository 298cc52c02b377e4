/* Opens listening sockets, and finds the process that holds a port; see
 * listen.h. */
#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/bytes.h"
#include "common/log/log.h"
#include "listen.h"
#include "listen_given.h"

#define BACKLOG		 4096
#define UDP_BUFFER_BYTES (2 * 1024 * 1024) /* memberlist's udpRecvBufSize */
#define RELEASE_MS	 5000 /* for the holder to close a socket */
#define LOOK_MS		 5

struct endpoint {
	struct sockaddr_storage address;
	socklen_t size;
};

static bool
endpoint_parse(const char *address, int port, struct endpoint *out)
{
	struct sockaddr_in *v4 = (void *)&out->address;
	struct sockaddr_in6 *v6 = (void *)&out->address;

	memset(out, 0, sizeof(*out));
	if (inet_pton(AF_INET, address, &v4->sin_addr) == 1) {
		v4->sin_family = AF_INET;
		v4->sin_port = htons((uint16_t)port);
		out->size = sizeof(*v4);
		return (true);
	}
	if (inet_pton(AF_INET6, address, &v6->sin6_addr) == 1) {
		v6->sin6_family = AF_INET6;
		v6->sin6_port = htons((uint16_t)port);
		out->size = sizeof(*v6);
		return (true);
	}
	return (false);
}

/* Find the inode of the socket with this port in /proc/net; 0 if there is
 * none. */
static uint64_t
inode_of_port(const char *table, int port)
{
	FILE *file = fopen(table, "re");
	char line[512];
	uint64_t found = 0;

	if (file == NULL)
		return (0);
	while (found == 0 && fgets(line, sizeof(line), file) != NULL) {
		unsigned local_port, state;
		uint64_t inode;

		if (sscanf(line,
			" %*d: %*[0-9A-Fa-f]:%x %*[0-9A-Fa-f]:%*x %x %*s %*s "
			"%*s "
			"%*d %*d %" SCNu64,
			&local_port, &state, &inode) == 3 &&
		    (int)local_port == port && (state == 0x0A || state == 0x07))
			found = inode;
	}
	fclose(file);
	return (found);
}

static bool
process_has(const char *pid, uint64_t inode)
{
	char path[300], target[64], wanted[64];
	struct dirent *entry;
	bool found = false;
	DIR *dir;

	snprintf(wanted, sizeof(wanted), "socket:[%" PRIu64 "]", inode);
	snprintf(path, sizeof(path), "/proc/%s/fd", pid);
	dir = opendir(path);
	if (dir == NULL)
		return (false);
	while (!found && (entry = readdir(dir)) != NULL) {
		ssize_t size = readlinkat(
		    dirfd(dir), entry->d_name, target, sizeof(target) - 1);

		if (size > 0) {
			target[size] = '\0';
			found = strcmp(target, wanted) == 0;
		}
	}
	closedir(dir);
	return (found);
}

/* Append " (held by nginx, pid 812)", or nothing if it can't be found out. */
static void
holder_print(uint64_t inode, struct buf *out)
{
	struct dirent *entry;
	DIR *proc = inode == 0 ? NULL : opendir("/proc");

	if (proc == NULL)
		return;
	while ((entry = readdir(proc)) != NULL) {
		char path[300], name[64] = "?";
		FILE *comm;

		if (entry->d_name[0] < '0' || entry->d_name[0] > '9' ||
		    !process_has(entry->d_name, inode))
			continue;
		snprintf(path, sizeof(path), "/proc/%s/comm", entry->d_name);
		comm = fopen(path, "re");
		if (comm != NULL) {
			if (fscanf(comm, "%63[^\n]", name) != 1)
				name[0] = '?';
			fclose(comm);
		}
		buf_printf(out, " (held by %s, pid %s)", name, entry->d_name);
		break;
	}
	closedir(proc);
}

/* Append Consul's error text for errno, with the process that holds a port in
 * use. */
static void
refusal_print(const char *address, int port, const char *what, bool is_udp,
    struct buf *out)
{
	int why = errno;
	struct buf holder = { 0 };
	bool is_v6 = strchr(address, ':') != NULL;

	if (why == EADDRINUSE) {
		uint64_t inode = inode_of_port(
		    is_udp ? "/proc/net/udp" : "/proc/net/tcp", port);

		if (inode == 0)
			inode = inode_of_port(
			    is_udp ? "/proc/net/udp6" : "/proc/net/tcp6", port);
		holder_print(inode, &holder);
	}
	buf_printf(out,
	    "Error starting agent: %s: listen %s %s%s%s:%d: bind: %s%s", what,
	    is_udp ? "udp" : "tcp", is_v6 ? "[" : "", address, is_v6 ? "]" : "",
	    port, why == EADDRINUSE ? "address already in use" : strerror(why),
	    buf_text(&holder));
	buf_deinit(&holder);
}

static void
refuse(const char *address, int port, const char *what, bool is_udp)
{
	struct buf why = { 0 };

	refusal_print(address, port, what, is_udp, &why);
	fatal("%s", buf_text(&why));
}

static bool
is_any_v6(const struct endpoint *endpoint)
{
	const struct sockaddr_in6 *v6 = (const void *)&endpoint->address;

	return (v6->sin6_family == AF_INET6 &&
		IN6_IS_ADDR_UNSPECIFIED(&v6->sin6_addr));
}

/* Returns -1 and errno on failure. */
static int
socket_bind(const struct endpoint *endpoint, int type, bool has_v4)
{
	const void *address = &endpoint->address;
	int family = endpoint->address.ss_family, on = 1, why;
	int is_v6_only = has_v4 || !is_any_v6(endpoint);
	int fd = socket(family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return (-1);
	if (type == SOCK_STREAM)
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (family == AF_INET6)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &is_v6_only,
		    sizeof(is_v6_only));
	if (bind(fd, address, endpoint->size) == 0)
		return (fd);
	why = errno;
	close(fd);
	errno = why;
	return (-1);
}

/* Bind, even if a held socket with another address is in the way. */
static int
socket_bind_anew(
    const struct endpoint *endpoint, int port, int type, bool has_v4)
{
	int fd = socket_bind(endpoint, type, has_v4), waited = 0;

	if (fd >= 0 || errno != EADDRINUSE ||
	    !listen_given_free_port(port, type))
		return (fd);
	while ((fd = socket_bind(endpoint, type, has_v4)) < 0 &&
	       errno == EADDRINUSE && (waited += LOOK_MS) < RELEASE_MS)
		(void)poll(NULL, 0, LOOK_MS);
	return (fd);
}

/* A held `::` must take IPv4 or not, as a new one would. */
static bool
is_given(const struct endpoint *endpoint, int type, bool has_v4)
{
	const void *address = &endpoint->address;
	int fd = listen_given_peek(address, endpoint->size, type),
	    is_v6_only = 0;
	socklen_t size = sizeof(is_v6_only);

	if (fd < 0 || !listen_given_is_held(fd) || !is_any_v6(endpoint))
		return (fd >= 0);
	(void)getsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &is_v6_only, &size);
	return ((is_v6_only != 0) == has_v4);
}

static int
open_socket(
    const char *address, int port, const char *what, bool is_udp, bool has_v4)
{
	int type = is_udp ? SOCK_DGRAM : SOCK_STREAM;
	struct endpoint endpoint;
	int fd;

	if (!endpoint_parse(address, port, &endpoint))
		fatal("%s: \"%s\" is no IP address", what, address);
	if (is_given(&endpoint, type, has_v4))
		return (listen_given_take(
		    (struct sockaddr *)&endpoint.address, endpoint.size, type));
	fd = socket_bind_anew(&endpoint, port, type, has_v4);
	if (fd < 0)
		refuse(address, port, what, is_udp);
	return (fd);
}

enum err
listen_look(const char *address, int port, const char *what, bool is_udp,
    bool has_v4, struct buf *why)
{
	int type = is_udp ? SOCK_DGRAM : SOCK_STREAM;
	struct endpoint endpoint;
	int fd;

	if (!endpoint_parse(address, port, &endpoint) ||
	    is_given(&endpoint, type, has_v4))
		return (ERR_OK);
	fd = socket_bind_anew(&endpoint, port, type, has_v4);
	if (fd < 0) {
		refusal_print(address, port, what, is_udp, why);
		return (ERR_REFUSED);
	}
	close(fd);
	return (ERR_OK);
}

int
listen_tcp(const char *address, int port, const char *what, bool has_v4)
{
	int fd = open_socket(address, port, what, false, has_v4);

	if (listen(fd, BACKLOG) != 0)
		refuse(address, port, what, false);
	return (fd);
}

int
listen_udp(const char *address, int port, const char *what, bool has_v4)
{
	int fd = open_socket(address, port, what, true, has_v4);
	int size = UDP_BUFFER_BYTES;

	(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof(size));
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
	return (fd);
}

void
listen_unmap(struct sockaddr_storage *peer)
{
	const struct sockaddr_in6 *v6 = (const void *)peer;
	struct sockaddr_in v4 = { .sin_family = AF_INET };

	if (peer->ss_family != AF_INET6 ||
	    !IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr))
		return;
	v4.sin_port = v6->sin6_port;
	memcpy(&v4.sin_addr, &v6->sin6_addr.s6_addr[12], sizeof(v4.sin_addr));
	memset(peer, 0, sizeof(*peer));
	memcpy(peer, &v4, sizeof(v4));
}
