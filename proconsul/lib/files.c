/* Reads and writes files that arguments name; see files.h. */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/folder.h"
#include "common/base/utf8.h"
#include "files.h"

void
errno_put(struct buf *out, int error)
{
	const char *text = strerror(error);

	/* Go has the same words, all in small letters. */
	buf_put_u8(out, (uint8_t)tolower((unsigned char)text[0]));
	buf_put_text(out, text + 1);
}

struct slice
slice_trim(struct slice text)
{
	while (text.size > 0 && isspace(text.data[0]))
		text = slice_tail(text, 1);
	while (text.size > 0 && isspace(text.data[text.size - 1]))
		text.size--;
	return (text);
}

static enum err
descriptor_read(int fd, const char *name, struct buf *out, struct buf *why)
{
	size_t before = out->size;
	uint8_t chunk[16384];
	ssize_t size;

	while ((size = read(fd, chunk, sizeof(chunk))) != 0) {
		if (size < 0 && errno == EINTR)
			continue;
		if (size < 0) {
			buf_printf(why, "read %s: ", name);
			errno_put(why, errno);
			return (ERR_IO);
		}
		if (out->size - before + (size_t)size >
		    ARGUMENT_FILE_BYTES_MAX) {
			buf_printf(why, "read %s: larger than %d bytes", name,
			    ARGUMENT_FILE_BYTES_MAX);
			return (ERR_TOO_BIG);
		}
		buf_put(out, chunk, (size_t)size);
	}
	return (ERR_OK);
}

enum err
file_read(const char *path, struct buf *out, struct buf *why)
{
	enum err err;
	int fd;

	if ((fd = open(path, O_RDONLY | O_CLOEXEC)) == -1) {
		buf_printf(why, "open %s: ", path);
		errno_put(why, errno);
		return (ERR_IO);
	}
	err = descriptor_read(fd, path, out, why);
	close(fd);
	return (err);
}

enum err
argument_read(const char *argument, struct buf *out, struct buf *why)
{
	struct buf reason = { 0 };
	enum err err = ERR_OK;

	if (*argument == '@') {
		err = file_read(argument + 1, out, &reason);
		if (err != ERR_OK)
			buf_printf(
			    why, "Failed to read file: %s", buf_text(&reason));
	} else if (strcmp(argument, "-") == 0) {
		err = descriptor_read(STDIN_FILENO, "/dev/stdin", out, &reason);
		if (err != ERR_OK)
			buf_printf(
			    why, "Failed to read stdin: %s", buf_text(&reason));
	} else {
		buf_put_text(out, argument);
	}
	buf_deinit(&reason);
	return (err);
}

static enum err
mark_remove(struct buf *text, struct buf *why)
{
	struct slice rest = buf_slice(text);
	enum err err = utf8_skip_mark(&rest, why);

	if (rest.size < text->size) {
		memmove(text->data, rest.data, rest.size);
		text->size = rest.size;
	}
	return (err);
}

enum err
file_read_text(const char *path, struct buf *out, struct buf *why)
{
	enum err err = file_read(path, out, why);

	return (err == ERR_OK ? mark_remove(out, why) : err);
}

enum err
argument_read_text(const char *argument, struct buf *out, struct buf *why)
{
	enum err err = argument_read(argument, out, why);

	return (err == ERR_OK ? mark_remove(out, why) : err);
}

static bool
descriptor_write(int fd, struct slice rest)
{
	ssize_t size;

	while (rest.size > 0 && (size = write(fd, rest.data, rest.size)) > 0)
		rest = slice_tail(rest, (size_t)size);
	return (rest.size == 0);
}

enum err
file_replace(
    const char *path, struct slice content, mode_t mode, struct buf *why)
{
	struct buf name = { 0 };
	enum err err = ERR_OK;
	struct stat old;
	int fd;

	if (stat(path, &old) == 0 && !S_ISREG(old.st_mode)) {
		buf_printf(why, "write %s: not a regular file", path);
		return (ERR_INVALID);
	}
	buf_printf(&name, "%s.XXXXXX", path);
	buf_put_u8(&name, '\0');
	fd = mkostemp((char *)name.data, O_CLOEXEC);
	if (fd == -1 || fchmod(fd, mode) != 0 ||
	    !descriptor_write(fd, content) || fsync(fd) != 0 ||
	    rename(buf_text(&name), path) != 0 || !folder_sync_above(path)) {
		buf_printf(why, "write %s: ", path);
		errno_put(why, errno);
		err = ERR_IO;
	}
	if (fd != -1) {
		close(fd);
		if (err != ERR_OK)
			unlink(buf_text(&name));
	}
	buf_deinit(&name);
	return (err);
}

void
folders_make_above(const char *path)
{
	struct buf folder = { 0 };

	for (; *path != '\0'; path++) {
		if (*path == '/' && folder.size > 0)
			mkdir(buf_text(&folder), 0755);
		buf_put_u8(&folder, (uint8_t)*path);
	}
	buf_deinit(&folder);
}
