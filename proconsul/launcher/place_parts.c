/* Helpers to make the data and run directories; see place_parts.h. */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/file.h"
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
 * write: hence DRAFT_FRESH. */
enum err
place_file_put(const char *path, const char *text, struct buf *why)
{
	struct file_update update = { AT_FDCWD, path, DRAFT_FRESH, 0644 };

	if (file_replace(&update, slice_of_text(text)))
		return (ERR_OK);
	if (!update.was_opened)
		return (place_error(why, "open",
		    update.draft[0] != '\0' ? update.draft : path));
	file_discard(&update);
	return (place_error(why, "write", path));
}
