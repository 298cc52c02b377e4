/* Folders that stay open; see folder.h. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "folder.h"

#define PREFIX "/proc/self/fd/"

void
folder_path(int fd, char held[FOLDER_HELD_MAX])
{
	snprintf(held, FOLDER_HELD_MAX, PREFIX "%d", fd);
}

const char *
folder_name(const char *path, char out[FOLDER_NAME_MAX])
{
	size_t size = strlen(PREFIX);
	char held[FOLDER_HELD_MAX];
	ssize_t named;

	if (strncmp(path, PREFIX, size) != 0)
		return (path);
	size += strcspn(path + size, "/");
	if (size >= sizeof(held))
		return (path);
	memcpy(held, path, size);
	held[size] = '\0';
	named = readlink(held, out, FOLDER_NAME_MAX - 1);
	if (named < 0)
		return (path);
	snprintf(
	    out + named, FOLDER_NAME_MAX - (size_t)named, "%s", path + size);
	return (out);
}

bool
folder_sync_above(const char *path)
{
	char copy[FOLDER_NAME_MAX];
	bool is_synced;
	int fd;

	snprintf(copy, sizeof(copy), "%s", path);
	fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return (errno == EACCES);
	is_synced = fsync(fd) == 0 || errno == EINVAL;
	close(fd);
	return (is_synced);
}
