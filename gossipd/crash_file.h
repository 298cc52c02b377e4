/*
 * Keeps a copy of gossipd's record of crashes (common/metrics/crashes.h) in the
 * file serf/crashes. A container that is killed loses its run directory, and
 * the records of all daemons with it. gossipd's then stands for the agent.
 *
 * The file is written when the loop begins to run, and when a stop is asked
 * for. It is not synced. A file that is damaged, or that belongs to another
 * node, counts as empty.
 *
 * Tests  tests/system/status/past_failures_test.py
 */
#ifndef GOSSIPD_CRASH_FILE_H
#define GOSSIPD_CRASH_FILE_H

#include "common/base/folder.h"
#include "common/daemon/daemon.h"

struct crash_file {
	char path[FOLDER_HELD_MAX + sizeof("/crashes")]; /* "": there is none */
	bool is_at_work; /* as last written by this process */
};

/* Read the file, unless the run directory had a record. `folder` may be "". */
void crash_file_start(
    struct crash_file *, const struct daemon *, const char *folder);
/* Write the file if the record has changed. */
void crash_file_update(struct crash_file *, const struct daemon *);

#endif
