/* Reads and replaces the small files of gossipd; see small_file.h. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/xmalloc.h"
#include "common/daemon/disk_queue.h"
#include "common/daemon/memory_folder.h"
#include "common/log/log_output.h"
#include "small_file.h"

bool
small_file_read(const char *path, size_t size_max, struct buf *out)
{
	return (memory_folder_is_open() ? memory_folder_read(path, out)
					: file_read(path, size_max, out));
}

bool
small_file_replace(struct file_update *update, struct slice content)
{
	return (memory_folder_is_open()
		    ? memory_folder_write(update->path, content)
		    : file_replace(update, content));
}

struct putting {
	const char *path, *failure; /* lent */
	struct buf content;
};

/* The thread logs a failure itself, because these files are also written after
 * the event loop has stopped. */
static void
putting_run(void *arg)
{
	struct putting *p = arg;
	struct file_update update = { AT_FDCWD, p->path, DRAFT_REUSED, 0600,
		.is_volatile = true };

	if (!small_file_replace(&update, buf_slice(&p->content)))
		log_trouble(p->failure, strerror(errno));
}

static void
putting_free(void *arg)
{
	struct putting *p = arg;

	buf_deinit(&p->content);
	free(p);
}

void
small_file_put(struct disk_queue *disk, const char *path, struct slice content,
    const char *failure)
{
	struct putting *p = xmalloc(sizeof(*p));

	*p = (struct putting){ .path = path, .failure = failure };
	buf_put_slice(&p->content, content);
	disk_queue_add(disk, putting_run, putting_free, p);
}
