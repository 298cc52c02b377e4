/* Maps shared files; see page_file.h. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/links.h"
#include "common/log/log.h"
#include "page_file.h"

/* The caller may still be root, and the folder belongs to a daemon. So a link
 * of either kind is replaced. Returns -1 and errno on failure. */
static int
file_open_or_make(const char *path)
{
	int fd = links_open_plain(path);

	if (fd >= 0 || (errno != ENOENT && errno != ELOOP))
		return (fd);
	if (errno == ELOOP && unlink(path) != 0)
		return (-1);
	return (open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0640));
}

void *
page_file_create(const char *path, size_t size)
{
	int fd = file_open_or_make(path);
	void *page;

	/* Independent of the umask: the readers are in the file's group. */
	if (fd < 0 || fchmod(fd, 0640) != 0 || ftruncate(fd, (off_t)size) != 0)
		fatal("cannot make %s: %s", path, strerror(errno));
	page = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (page == MAP_FAILED)
		fatal("cannot map %s: %s", path, strerror(errno));
	close(fd);
	return (page);
}

void *
page_file_open(const char *path, size_t size)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	void *page = MAP_FAILED;

	if (fd < 0)
		return (NULL);
	/* Reading beyond the end of a shorter file would kill us (SIGBUS). */
	if (lseek(fd, 0, SEEK_END) >= (off_t)size)
		page = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, 0);
	close(fd);
	return (page == MAP_FAILED ? NULL : page);
}
