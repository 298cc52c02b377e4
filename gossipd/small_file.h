/* Replaces serf/resume or serf/crashes, in the thread for the disk. */
#ifndef GOSSIPD_SMALL_FILE_H
#define GOSSIPD_SMALL_FILE_H

#include "common/base/bytes.h"

struct disk_queue;

/* Queue the write of a copy of `content`, with mode 0600 and without a sync. If
 * it fails, `failure` is logged. Both texts are lent for good. */
void small_file_put(struct disk_queue *, const char *path, struct slice content,
    const char *failure);

#endif
