/*
 * auto_reload_config: reloads the agent when a file of its configuration has
 * changed.
 *
 * No daemon may read the files, so catalogd asks the reader for their digest
 * (common/daemon/configuration.h). A change counts when two readings agree. It
 * takes the way of `proconsul reload`; files that are refused are not tried
 * again until they change. As in Consul, a change of whom TLS lets in waits for
 * the operator.
 *
 * `proconsul why` and `proconsul status` ask the same way whether the files
 * await a reload, also without auto_reload_config.
 *
 * Tests  tests/system/agent/today_keys_test.py, pending_settings_test.py
 */
#ifndef CATALOGD_AUTO_RELOAD_H
#define CATALOGD_AUTO_RELOAD_H

#include <sys/queue.h>

#include "common/daemon/daemon.h"

enum files_seen {
	FILES_ARE_SAME, /* or no copy is kept, so that a restart reads them */
	FILES_ARE_CHANGED,
	FILES_ARE_UNKNOWN, /* the reader has not answered within two seconds */
};

/* A request for a reading; in memory of the code that asks. */
struct files_look {
	void (*done)(struct files_look *, enum files_seen);
	bool may_reuse; /* a reading of the last two seconds will do */
	LIST_ENTRY(files_look) entry;
};

struct auto_reload *auto_reload_start(struct daemon *);
/* Find out whether the files differ from those that were accepted last. `done`
 * is called once, perhaps before this returns, unless the look is cancelled. */
void auto_reload_look(struct auto_reload *, struct files_look *);
void auto_reload_cancel(struct files_look *);
/* Call this after a reload, which outdates the last reading. */
void auto_reload_forget(struct auto_reload *);

#endif
