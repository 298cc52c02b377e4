/* Changes the owners of files; see safe_chown.h. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "safe_chown.h"

int
safe_chown_open(int folder, const char *name, struct stat *st)
{
	int fd = openat(folder, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);

	if (fd >= 0 && fstat(fd, st) != 0) {
		close(fd);
		fd = -1;
	}
	return (fd);
}

enum err
safe_chown_is_allowed(const struct stat *st)
{
	if (!S_ISREG(st->st_mode) || st->st_nlink <= 1)
		return (ERR_OK);
	errno = EMLINK;
	return (ERR_REFUSED);
}

enum err
safe_chown(int fd, const struct stat *st, uid_t uid, gid_t gid)
{
	enum err err = safe_chown_is_allowed(st);

	if (err == ERR_OK && fchownat(fd, "", uid, gid, AT_EMPTY_PATH) != 0)
		err = ERR_IO;
	return (err);
}
