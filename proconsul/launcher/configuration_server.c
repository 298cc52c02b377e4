/* Answers daemons that ask for the configuration; see
 * configuration_server.h. */
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/config/config.h"
#include "common/daemon/configuration.h"
#include "common/daemon/privsep.h"
#include "configuration_server.h"
#include "place_parts.h"

#define QUEUE_MAX 16
#define TURN_MAX  8 /* events; the rest is for the next turn of the loop */

static bool
watch(const struct configuration_server *s, int fd)
{
	struct epoll_event event = { .events = EPOLLIN, .data.fd = fd };

	return (epoll_ctl(s->events, EPOLL_CTL_ADD, fd, &event) == 0);
}

enum err
configuration_listen(
    struct configuration_server *s, const char *run_dir, struct buf *why)
{
	struct sockaddr_un at = { .sun_family = AF_UNIX };

	snprintf(at.sun_path, sizeof(at.sun_path), "%s/" CONFIGURATION_SOCKET,
	    run_dir);
	s->events = epoll_create1(EPOLL_CLOEXEC);
	s->listener =
	    socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (s->events < 0 || s->listener < 0 ||
	    bind(s->listener, (struct sockaddr *)&at, sizeof(at)) != 0 ||
	    chown(at.sun_path, (uid_t)-1, privsep_page_gid()) != 0 ||
	    chmod(at.sun_path, 0600) != 0 ||
	    listen(s->listener, QUEUE_MAX) != 0 || !watch(s, s->listener))
		return (place_error(why, "socket", at.sun_path));
	return (ERR_OK);
}

/* Send a status with a file that holds this text. If that fails, the daemon
 * notices that its connection is closed. */
static bool
answer(int fd, char status, struct slice text)
{
	union {
		char bytes[CMSG_SPACE(sizeof(int))];
		struct cmsghdr align;
	} control = { 0 };
	struct iovec part = { &status, 1 };
	struct msghdr message = {
		.msg_iov = &part,
		.msg_iovlen = 1,
		.msg_control = control.bytes,
		.msg_controllen = sizeof(control.bytes),
	};
	struct cmsghdr *c = CMSG_FIRSTHDR(&message);
	int file = memfd_create("configuration", MFD_CLOEXEC);
	bool is_sent;

	c->cmsg_level = SOL_SOCKET;
	c->cmsg_type = SCM_RIGHTS;
	c->cmsg_len = CMSG_LEN(sizeof(file));
	memcpy(CMSG_DATA(c), &file, sizeof(file));
	is_sent = file >= 0 &&
		  write(file, text.data, text.size) == (ssize_t)text.size &&
		  sendmsg(fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT) == 1;
	if (file >= 0)
		close(file);
	return (is_sent);
}

bool
configuration_answer(int fd, int argc, char **argv)
{
	struct buf copy = { 0 }, why = { 0 };
	bool is_open;
	uint64_t id;

	if (recv(fd, &id, sizeof(id), MSG_DONTWAIT) != sizeof(id))
		return (false);
	if (id != configuration_id(argc, argv))
		is_open = answer(fd, CONFIGURATION_OTHER,
		    SLICE("the flags of the reader name other files"));
	else if (config_copy(argc, argv, &copy, &why) == ERR_OK)
		is_open = answer(fd, CONFIGURATION_COPY, buf_slice(&copy));
	else
		is_open = answer(fd, CONFIGURATION_REFUSED, buf_slice(&why));
	buf_deinit(&copy);
	buf_deinit(&why);
	return (is_open);
}

void
configuration_serve(const struct configuration_server *s, int argc, char **argv)
{
	struct epoll_event events[TURN_MAX];
	int count = epoll_wait(s->events, events, TURN_MAX, 0), i, fd;

	for (i = 0; i < count; i++) {
		if (events[i].data.fd != s->listener) {
			if (!configuration_answer(
				events[i].data.fd, argc, argv))
				close(events[i].data.fd);
			continue;
		}
		fd = accept4(s->listener, NULL, NULL, SOCK_CLOEXEC);
		if (fd >= 0 && !watch(s, fd))
			close(fd);
	}
}
