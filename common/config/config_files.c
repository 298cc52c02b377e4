/* Reads the files of the configuration; see config_files.h. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/limits.h"
#include "common/codec/secret.h"
#include "config_files.h"

/* Go's text for a failed open: a path and what errno means, in lower case. */
static void
put_errno(struct buf *why, const char *path)
{
	int error = errno;
	const char *text = strerror(error);

	buf_printf(why, "open %s: %c%s", path,
	    text[0] >= 'A' && text[0] <= 'Z' ? text[0] + 32 : text[0],
	    text + 1);
}

static enum err
text_read(int file, const char *path, struct buf *out, struct buf *why)
{
	if (file_read_open(file, CONFIG_FILE_BYTES_MAX, out))
		return (ERR_OK);
	if (errno == EFBIG)
		return (
		    FAIL(why, ERR_TOO_BIG, "config: %s has more than %d bytes",
			path, CONFIG_FILE_BYTES_MAX));
	return (FAIL(why, ERR_IO, "config: Read failed on %s: %s", path,
	    strerror(errno)));
}

enum config_format
config_files_format(const char *path, const char *format)
{
	struct slice name = slice_of_text(path);

	if (*format != '\0')
		return (strcmp(format, "hcl") == 0 ? FORMAT_HCL : FORMAT_JSON);
	if (slice_ends_with(name, SLICE(".hcl")))
		return (FORMAT_HCL);
	return (
	    slice_ends_with(name, SLICE(".json")) ? FORMAT_JSON : FORMAT_NONE);
}

void
config_files_put(struct buf *copy, const char *path, struct slice text)
{
	buf_put_be32(copy, (uint32_t)strlen(path));
	buf_put_text(copy, path);
	buf_put_be32(copy, (uint32_t)text.size);
	buf_put_slice(copy, text);
}

static enum err
file_add(struct buf *copy, int file, const char *path, const char *format,
    struct buf *why)
{
	struct buf text = { 0 };
	enum err err = ERR_OK;

	if (config_files_format(path, format) != FORMAT_NONE)
		err = text_read(file, path, &text, why);
	if (err == ERR_OK)
		config_files_put(copy, path, buf_slice(&text));
	secret_wipe(&text);
	return (err);
}

static int
is_no_dot(const struct dirent *entry)
{
	return (strcmp(entry->d_name, ".") != 0 &&
		strcmp(entry->d_name, "..") != 0);
}

static int
compare_names(const struct dirent **a, const struct dirent **b)
{
	return (strcmp((*a)->d_name, (*b)->d_name));
}

static enum err path_read(struct buf *copy, const char *path,
    const char *format, bool is_inside, struct buf *why);

/* Reads the files of a directory, sorted by name bytewise, without
 * subdirectories. */
static enum err
directory_read(
    struct buf *copy, const char *path, const char *format, struct buf *why)
{
	struct dirent **entries;
	int count, i;
	enum err err = ERR_OK;
	struct buf name = { 0 };

	count = scandir(path, &entries, is_no_dot, compare_names);
	if (count < 0) {
		buf_printf(why, "config: Readdir failed on %s. ", path);
		put_errno(why, path);
		return (ERR_IO);
	}
	for (i = 0; i < count; i++) {
		buf_reset(&name);
		buf_printf(&name, "%s%s%s", path,
		    slice_ends_with(slice_of_text(path), SLICE("/")) ? "" : "/",
		    entries[i]->d_name);
		if (err == ERR_OK)
			err =
			    path_read(copy, buf_text(&name), format, true, why);
		free(entries[i]);
	}
	free(entries);
	buf_deinit(&name);
	return (err);
}

static enum err
path_read(struct buf *copy, const char *path, const char *format,
    bool is_inside, struct buf *why)
{
	int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct stat st;
	enum err err = ERR_OK;

	if (file < 0 || fstat(file, &st) != 0) {
		buf_printf(why, "config: Open failed on %s. ", path);
		put_errno(why, path);
		if (file >= 0)
			close(file);
		return (ERR_IO);
	}
	if (!S_ISDIR(st.st_mode))
		err = file_add(copy, file, path, format, why);
	else if (!is_inside)
		err = directory_read(copy, path, format, why);
	close(file);
	return (err);
}

enum err
config_files_read(
    const char *path, const char *format, struct buf *copy, struct buf *why)
{
	return (path_read(copy, path, format, false, why));
}
