/* Opens the files of a stopped server; see export_files.h. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/model/raft_file.h"
#include "common/model/raft_receipt.h"
#include "export_files.h"
#include "raftd/store/snapshot.h"

struct export_snapshot {
	char name[SNAPSHOT_NAME_MAX];
	int fd;
	int error; /* errno, if fd is -1 */
};

/* Open a folder (S_IFDIR) or a regular file (S_IFREG) below `raft`. raftd's user
 * can write there, so root follows no link, as in raft_file_open(). */
static int
open_below(int folder, const char *name, mode_t kind)
{
	int fd = openat(folder, name,
	    O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC |
		(geteuid() == 0 ? O_NOFOLLOW : 0));
	struct stat st;

	if (fd < 0 || (fstat(fd, &st) == 0 && (st.st_mode & S_IFMT) == kind))
		return (fd);
	close(fd);
	errno = kind == S_IFDIR ? ENOTDIR : EINVAL;
	return (-1);
}

static enum err
open_fail(struct export_files *f, const char *name, struct buf *why)
{
	const char *text = errno == ELOOP    ? "it is a symbolic link"
			   : errno == EINVAL ? "it is not a regular file"
					     : strerror(errno);

	return (FAIL(
	    why, ERR_IO, "open %s/%s: %s", buf_text(&f->folder), name, text));
}

static void
snapshot_add(struct export_files *f, int all, const char *name)
{
	int folder = open_below(all, name, S_IFDIR);
	struct export_snapshot one = { .fd = -1 };

	if (folder >= 0)
		one.fd = open_below(folder, "state.bin", S_IFREG);
	one.error = errno;
	if (folder >= 0)
		close(folder);
	if (snprintf(one.name, sizeof(one.name), "%s", name) <
	    (int)sizeof(one.name))
		buf_put(&f->snapshots, &one, sizeof(one));
}

/* Only raft.db says which snapshots count, and that is read later. */
static enum err
snapshots_add(struct export_files *f, int folder, struct buf *why)
{
	int all = open_below(folder, "snapshots", S_IFDIR);
	DIR *dir = all < 0 ? NULL : fdopendir(all);
	const struct dirent *one;
	uint64_t index;

	if (dir == NULL)
		return (
		    errno == ENOENT ? ERR_OK : open_fail(f, "snapshots", why));
	while ((one = readdir(dir)) != NULL)
		if (snapshot_parse_index(one->d_name, &index))
			snapshot_add(f, all, one->d_name);
	closedir(dir);
	return (ERR_OK);
}

static enum err
files_open(struct export_files *f, int folder, struct buf *why)
{
	struct flock whole = { .l_type = F_RDLCK, .l_whence = SEEK_SET };
	const char *path = buf_text(&f->folder);

	if ((f->db = open_below(folder, "raft.db", S_IFREG)) < 0)
		return (errno == ENOENT ? FAIL(why, ERR_NOT_FOUND,
					      "%s does not contain the Raft "
					      "log of a proconsul server",
					      path)
					: open_fail(f, "raft.db", why));
	if (fcntl(f->db, F_SETLK, &whole) != 0)
		return (
		    errno == EAGAIN || errno == EACCES
			? FAIL(why, ERR_REFUSED,
			      "raftd is using %s/raft.db. Stop the agent first",
			      path)
			: FAIL(why, ERR_IO, "lock %s/raft.db: %s", path,
			      strerror(errno)));
	f->wal = open_below(folder, "raft.db-wal", S_IFREG);
	if (f->wal < 0 && errno != ENOENT)
		return (open_fail(f, "raft.db-wal", why));
	f->receipt = open_below(folder, RAFT_RECEIPT_FILE, S_IFREG);
	return (snapshots_add(f, folder, why));
}

/* `raft` itself may be a link, which is the usual way to another disk. */
enum err
export_files_open(struct export_files *f, const char *raft, struct buf *why)
{
	int top = open(raft, O_RDONLY | O_DIRECTORY | O_CLOEXEC), beside;
	enum err err;

	*f = (struct export_files){ .db = -1, .wal = -1, .receipt = -1 };
	if (top < 0)
		return (
		    FAIL(why, ERR_IO, "open %s: %s", raft, strerror(errno)));
	buf_put_text(&f->folder, raft);
	if ((beside = open_below(top, RAFT_FILE_BESIDE, S_IFDIR)) >= 0) {
		buf_put_text(&f->folder, "/" RAFT_FILE_BESIDE);
		err = files_open(f, beside, why);
		close(beside);
	} else if (errno == ENOENT) {
		err = files_open(f, top, why);
	} else {
		err = open_fail(f, RAFT_FILE_BESIDE, why);
	}
	close(top);
	return (err);
}

int
export_files_find(const struct export_files *f, const char *name)
{
	const struct export_snapshot *all = (const void *)f->snapshots.data;

	for (size_t i = 0; i < f->snapshots.size / sizeof(*all); i++) {
		if (strcmp(all[i].name, name) != 0)
			continue;
		errno = all[i].error;
		return (all[i].fd);
	}
	errno = ENOENT;
	return (-1);
}
