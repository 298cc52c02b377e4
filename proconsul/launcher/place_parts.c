/* Helpers to make the data and run directories; see place_parts.h. */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/base/file.h"
#include "place_parts.h"

#define RECENT_S 1800

enum err
place_error(struct buf *why, const char *doing, const char *path)
{
	const char *text = strerror(errno);

	/* As Go prints it, in lower case. */
	return (FAIL(why, ERR_IO, "%s %s: %c%s", doing, path,
	    tolower((unsigned char)text[0]), text + 1));
}

/* See place_parts.h. */
const char *
place_path(char out[PLACE_PATH_MAX], const char *folder, const char *name)
{
	int size = snprintf(out, PLACE_PATH_MAX, "%s/%s", folder, name);

	if (size < 0 || size >= PLACE_PATH_MAX)
		out[0] = '\0'; /* calls with this path fail: ENOENT */
	return (out);
}

void
place_report(FILE *report, const char *format, ...)
{
	va_list args;

	if (report == NULL)
		return;
	va_start(args, format);
	vfprintf(report, format, args);
	va_end(args);
	fputc('\n', report);
}

/* Root follows no link of either kind, because another user may have made it.
 */
bool
place_file_rewrite(const char *path, const char *text)
{
	bool is_root = geteuid() == 0, is_written;
	int fd = open(path, O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC |
				(is_root ? O_NOFOLLOW : 0));
	struct stat st;

	if (fd < 0)
		return (false);
	is_written = fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
		     (!is_root || st.st_nlink == 1) && ftruncate(fd, 0) == 0 &&
		     file_write_open(fd, slice_of_text(text));
	return (close(fd) == 0 && is_written);
}

/* The folder may belong to another user, who may have put a link where we
 * write: hence DRAFT_FRESH. */
enum err
place_file_put(const char *path, const char *text, struct buf *why)
{
	struct file_update update = { AT_FDCWD, path, DRAFT_FRESH, 0644 };
	int error;

	if (file_replace(&update, slice_of_text(text)))
		return (ERR_OK);
	error = errno;
	if (update.was_opened)
		file_discard(&update);
	if (error != ENOSPC && error != EDQUOT &&
	    place_file_rewrite(path, text))
		return (ERR_OK);
	errno = error;
	return (place_error(why, update.was_opened ? "write" : "open", path));
}

bool
place_file_keep(int folder, const char *name)
{
	struct stat st;

	if (fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return (errno != ENOENT);
	/* A file with a second hard link may be somebody else's. */
	if (!S_ISDIR(st.st_mode) && st.st_nlink > 1)
		return (true);
	if (st.st_mtime < wall_now().seconds - RECENT_S)
		(void)utimensat(folder, name, NULL, AT_SYMLINK_NOFOLLOW);
	return (true);
}
