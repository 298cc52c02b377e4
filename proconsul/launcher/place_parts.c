/* Helpers to make the data and run directories; see place_parts.h. */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/folder.h"
#include "place_parts.h"

enum err
place_error(struct buf *why, const char *doing, const char *path)
{
	const char *text = strerror(errno);

	/* As Go prints it, in lower case. */
	buf_printf(why, "%s %s: %c%s", doing, path,
	    tolower((unsigned char)text[0]), text + 1);
	return (ERR_IO);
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

/* The folder may belong to another user, who may have put a link where we
 * write: hence unlink() and O_EXCL. */
enum err
place_file_put(const char *path, const char *text, struct buf *why)
{
	char beside[PLACE_PATH_MAX];
	size_t size = strlen(text);
	int fd;

	if (snprintf(beside, sizeof(beside), "%s.new", path) >=
	    (int)sizeof(beside)) {
		errno = ENAMETOOLONG;
		return (place_error(why, "open", path));
	}
	(void)unlink(beside);
	fd = open(
	    beside, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0644);
	if (fd < 0)
		return (place_error(why, "open", beside));
	if (fchmod(fd, 0644) != 0 || write(fd, text, size) != (ssize_t)size ||
	    fsync(fd) != 0 || close(fd) != 0 || rename(beside, path) != 0 ||
	    !folder_sync_above(path)) {
		unlink(beside);
		return (place_error(why, "write", path));
	}
	return (ERR_OK);
}
