/* Files in memory that outlive the daemon; see held_memory.h. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/base/folder.h"
#include "common/log/log.h"
#include "held_memory.h"
#include "notify.h"

#define FILES_MAX      4 /* raftd has that many */
#define LINK_BYTES_MAX 64

struct descriptors {
	int fds[FILES_MAX]; /* owned */
	size_t count;
};

static struct descriptors given, opened;

void
held_memory_add(int fd)
{
	if (given.count < FILES_MAX && fcntl(fd, F_SETFD, FD_CLOEXEC) == 0)
		given.fds[given.count++] = fd;
	else
		close(fd);
}

static bool
has_name(int fd, const char *name)
{
	char path[FOLDER_HELD_MAX], link[LINK_BYTES_MAX] = "";
	char wanted[LINK_BYTES_MAX];

	folder_path(fd, path);
	snprintf(wanted, sizeof(wanted), "/memfd:%s (deleted)", name);
	if (readlink(path, link, sizeof(link) - 1) < 0)
		fatal("cannot read %s: %s", path, strerror(errno));
	return (strcmp(link, wanted) == 0);
}

/* Returns the given file of this name and forgets it, or returns -1. */
static int
given_take(const char *name)
{
	for (size_t i = 0; i < given.count; i++) {
		int fd = given.fds[i];

		if (!has_name(fd, name))
			continue;
		given.fds[i] = given.fds[--given.count];
		return (fd);
	}
	return (-1);
}

int
held_memory_open(const char *name)
{
	int fd = given_take(name);

	if (fd < 0)
		fd = memfd_create(name, MFD_CLOEXEC);
	if (fd < 0)
		fatal("cannot create the in-memory file %s: %s", name,
		    strerror(errno));
	assert(opened.count < FILES_MAX);
	opened.fds[opened.count++] = fd;
	return (fd);
}

/* The holder replaces its earlier copies in one step, so a kill at any moment
 * leaves it with a whole set. */
void
held_memory_store(int notify)
{
	while (given.count > 0)
		close(given.fds[--given.count]);
	if (opened.count > 0)
		notify_deliver(notify, NOTIFY_STORE, opened.fds, opened.count);
}
