/* Reads and replaces files; see file.h. */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "disk_wait.h"
#include "file.h"

/* The pause before a read is tried again doubles from the first to the last. */
#define PAUSE_FIRST_US 10000
#define PAUSE_LAST_US  640000
#define PATIENCE_US    2500000

/* Close a file. Returns false, and the errno of the first failure, unless both
 * the work before and close() went well. */
static bool
close_after(int fd, bool is_done)
{
	int error = errno;

	if (is_done)
		return (close(fd) == 0);
	close(fd);
	errno = error;
	return (false);
}

/* --- Reading. --- */

/* File systems with checksums use the last two. */
bool
file_is_disk_error(int error)
{
	return (error == EIO || error == ENXIO || error == ERANGE ||
		error == ETIMEDOUT || error == ESTALE || error == EBADMSG ||
		error == EUCLEAN);
}

ssize_t
file_read_patiently(int fd, void *to, size_t size, off_t at)
{
	useconds_t pause = PAUSE_FIRST_US, waited = 0;

	for (;;) {
		ssize_t got = TEMP_FAILURE_RETRY(pread(fd, to, size, at));

		if (got >= 0 || !file_is_disk_error(errno) ||
		    waited >= PATIENCE_US)
			return (got);
		usleep(pause);
		waited += pause;
		pause = MIN(2 * pause, PAUSE_LAST_US);
	}
}

bool
file_read_open(int fd, size_t size_max, struct buf *out)
{
	size_t left = size_max + 1;
	struct stat st;

	assert(size_max < SIZE_MAX);
	/* Pipes and the files of /proc have no size. */
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > 0)
		buf_reserve(out, MIN((uint64_t)st.st_size + 1, left));
	else
		buf_reserve(out, MIN(4096, left));
	while (left > 0) {
		ssize_t size;

		buf_reserve(out, 1);
		size = read(fd, out->data + out->size,
		    MIN(out->capacity - out->size, left));
		if (size < 0 && errno == EINTR)
			continue;
		if (size <= 0)
			return (size == 0);
		out->size += (size_t)size;
		left -= (size_t)size;
	}
	errno = EFBIG;
	return (false);
}

bool
file_read(const char *path, size_t size_max, struct buf *out)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	return (fd >= 0 && close_after(fd, file_read_open(fd, size_max, out)));
}

/* --- Writing. --- */

bool
file_write_open(int fd, struct slice rest)
{
	while (rest.size > 0) {
		ssize_t size = write(fd, rest.data, rest.size);

		if (size < 0 && errno == EINTR)
			continue;
		if (size == 0)
			errno = ENOSPC;
		if (size <= 0)
			return (false);
		rest = slice_tail(rest, (size_t)size);
	}
	return (true);
}

/* Returns the descriptor, or -1 and errno. u->draft is left empty if the name
 * is too long, or may be that of somebody else's file. */
static int
draft_open(struct file_update *u)
{
	static const char *const endings[] = {
		[DRAFT_REUSED] = "tmp",
		[DRAFT_FRESH] = "new",
		[DRAFT_UNIQUE] = "XXXXXX",
	};
	int flags = O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, fd = -1;

	assert(u->folder == AT_FDCWD || u->kind == DRAFT_REUSED);
	if (snprintf(u->draft, sizeof(u->draft), "%s.%s", u->path,
		endings[u->kind]) >= (int)sizeof(u->draft)) {
		errno = ENAMETOOLONG;
	} else if (u->kind == DRAFT_REUSED) {
		return (openat(u->folder, u->draft, flags | O_TRUNC, u->mode));
	} else if (u->kind == DRAFT_FRESH) {
		(void)unlink(u->draft);
		return (open(u->draft, flags | O_EXCL, u->mode));
	} else {
		fd = mkostemp(u->draft, O_CLOEXEC);
	}
	if (fd < 0)
		u->draft[0] = '\0';
	return (fd);
}

/* Some volumes refuse every change of mode. That does no harm to a file that
 * all may read anyway. */
static bool
draft_mode_set(const struct file_update *u, int fd)
{
	return (u->kind == DRAFT_REUSED || fchmod(fd, u->mode) == 0 ||
		(u->kind == DRAFT_FRESH && (u->mode & S_IROTH) != 0));
}

static bool
draft_write(struct file_update *u, struct slice content)
{
	int fd = draft_open(u);
	bool is_written;

	u->was_opened = fd >= 0;
	if (fd < 0)
		return (false);
	is_written = draft_mode_set(u, fd) && file_write_open(fd, content) &&
		     (u->is_volatile || fsync(fd) == 0);
	return (close_after(fd, is_written));
}

bool
file_draft(struct file_update *u, struct slice content)
{
	bool is_written;

	disk_wait_begin();
	is_written = draft_write(u, content);
	disk_wait_end();
	return (is_written);
}

/* rename() and renameat() are different system calls, and no daemon's sandbox
 * allows both. The same holds for unlink() and unlinkat(). */
static bool
draft_rename(const struct file_update *u)
{
	assert(u->was_opened);
	if (u->folder == AT_FDCWD)
		return (rename(u->draft, u->path) == 0 &&
			(u->is_volatile || folder_sync_above(u->path)));
	return (renameat(u->folder, u->draft, u->folder, u->path) == 0 &&
		(u->is_volatile || fsync(u->folder) == 0));
}

bool
file_commit(const struct file_update *u)
{
	bool is_renamed;

	disk_wait_begin();
	is_renamed = draft_rename(u);
	disk_wait_end();
	return (is_renamed);
}

void
file_discard(const struct file_update *u)
{
	int error = errno;

	if (u->draft[0] == '\0')
		return;
	if (u->folder == AT_FDCWD)
		(void)unlink(u->draft);
	else
		(void)unlinkat(u->folder, u->draft, 0);
	errno = error;
}

bool
file_replace(struct file_update *u, struct slice content)
{
	return (file_draft(u, content) && file_commit(u));
}
