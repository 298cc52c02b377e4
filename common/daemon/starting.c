/* The lock of a daemon that is starting; see starting.h. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/log/log.h"
#include "common/metrics/metrics_read.h"
#include "starting.h"

static int
folder_open(const char *run_dir)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/" METRICS_FOLDER, run_dir);
	return (open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

int
starting_begin(const char *run_dir, enum daemon_id id)
{
	struct flock lock = { .l_type = F_RDLCK, .l_start = id, .l_len = 1 };
	int fd = folder_open(run_dir);

	/* A lock of F_SETLK ends when the process closes any descriptor of the
	 * folder, as the trial of Landlock does. So it serves only on a host
	 * that has no other. Without a lock, the daemon seems to be ready too
	 * early. */
	if (fd >= 0 && fcntl(fd, F_OFD_SETLK, &lock) != 0 &&
	    fcntl(fd, F_SETLK, &lock) != 0)
		log_warn("agent",
		    "Cannot lock a directory to show that this daemon is still "
		    "starting, so the daemon may be reported as ready too "
		    "early",
		    "path=%s/" METRICS_FOLDER " error=\"%s\"", run_dir,
		    strerror(errno));
	return (fd);
}

bool
starting_is_under_way(const char *run_dir, enum daemon_id id)
{
	struct flock lock = { .l_type = F_WRLCK, .l_start = id, .l_len = 1 };
	int fd = folder_open(run_dir);
	bool is_locked;

	if (fd < 0)
		return (false);
	is_locked = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
	close(fd);
	return (is_locked);
}
