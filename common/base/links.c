/* Links in folders that a daemon may write; see links.h. */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "links.h"

/* Fills *st, or returns false and errno. */
static bool
is_plain(const char *path, struct stat *st)
{
	if (lstat(path, st) != 0)
		return (false);
	errno = ELOOP;
	return (S_ISREG(st->st_mode) && st->st_nlink <= 1);
}

/* The name is checked again after opening. The descriptor alone would not show
 * a hard link that was there only for that moment. */
int
links_open_plain(const char *path)
{
	struct stat named, opened;
	int fd;

	if (!is_plain(path, &named))
		return (-1);
	fd = open(path, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return (-1);
	if (fstat(fd, &opened) == 0 && is_plain(path, &named) &&
	    opened.st_dev == named.st_dev && opened.st_ino == named.st_ino)
		return (fd);
	close(fd);
	errno = ELOOP;
	return (-1);
}

bool
links_is_denied(int folder, const char *name, int flags)
{
	struct stat st;
	int fd;

	if (fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
	    !S_ISLNK(st.st_mode))
		return (false);
	fd = openat(folder, name, flags | O_NONBLOCK | O_CLOEXEC, 0600);
	if (fd < 0)
		return (errno == EACCES);
	close(fd);
	return (false);
}
