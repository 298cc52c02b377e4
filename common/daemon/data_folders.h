/*
 * A daemon's folders in the data directory.
 *
 * An intruder in a daemon can leave any file there for the next start. So
 * daemon_main() opens the folders itself, hides their paths from spec->open,
 * and hands them out only once the sandbox has closed.
 *
 * A name is that of a part in wiring.h, such as "checks", or of a folder that
 * is made in one, such as "checks/state". The folders stay open for good.
 *
 * Tests  tests/common/data_folders_test.c
 *        tests/system/agent/privileged_start_test.py
 */
#ifndef COMMON_DATA_FOLDERS_H
#define COMMON_DATA_FOLDERS_H

#include "common/base/folder.h"
#include "common/base/wiring.h"
#include "common/config/config.h"

/* --- For daemon_main(), in this order; fatal() on failure. --- */

/* Open the parts before privsep_drop(), because the folders above them may be
 * closed to the daemon's user. No daemon may write those folders, so links are
 * followed. */
void data_folders_open(enum daemon_id, const struct config *);
/* Claim the first part, which stands for all (folder_lock.h). */
void data_folders_claim(
    enum daemon_id, const struct config *, const char *run_dir);
/* Make and open the folders inside the parts. Call it after privsep_drop(), and
 * before privsep_lock() forbids mkdir(). */
void data_folders_fill(const struct config *);
/* Allow the use of the folders, after privsep_lock(). */
void data_folders_release(void);

/* --- For the daemons. --- */

/* Returns whether a folder has an entry of this name, which is neither opened
 * nor followed. */
bool data_folders_have(const char *name, const char *entry);
/* If an entry is a symbolic link, this opens its target for reading, which the
 * sandbox may forbid later. data_folders_take_target() hands it out. A process
 * that is root, or has yet to change its user, follows no link. */
void data_folders_follow(const char *name, const char *entry);
/* Returns that descriptor, which the caller closes, or -1. fatal() if the
 * sandbox has not closed yet. */
int data_folders_take_target(const char *entry);
/* Returns a folder's descriptor, or -1 if the daemon has no such folder, as
 * with -dev. fatal() if the sandbox has not closed yet. */
int data_folders_get(const char *name);
/* Like data_folders_get(), but writes a path (folder.h), or "". */
void data_folders_path(const char *name, char held[FOLDER_HELD_MAX]);

#endif
