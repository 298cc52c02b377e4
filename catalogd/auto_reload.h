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
 * `proconsul why` asks the same way whether the files await a reload, also
 * without auto_reload_config.
 *
 * Tests  tests/cluster/today_keys_test.py
 */
#ifndef CATALOGD_AUTO_RELOAD_H
#define CATALOGD_AUTO_RELOAD_H

#include <sys/queue.h>

#include "common/daemon/daemon.h"

/* A request for a reading; in memory of the code that asks. */
struct files_look {
	/* `has_changed` is false too if the reader does not tell. */
	void (*done)(struct files_look *, bool has_changed);
	LIST_ENTRY(files_look) entry;
};

struct auto_reload *auto_reload_start(struct daemon *);
/* Find out whether the files differ from those that were accepted last. `done`
 * is called once, perhaps before this returns, unless the look is cancelled. */
void auto_reload_look(struct auto_reload *, struct files_look *);
void auto_reload_cancel(struct files_look *);

#endif
