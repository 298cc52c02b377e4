/*
 * Tells cheaply whether the pages of an agent's daemons need to be read again.
 * They stay open for that, since opening them costs more than all else that an
 * idle gossipd does. The functions are in daemon_facts.c.
 *
 * Tests  tests/common/status_test.c
 */
#ifndef COMMON_DAEMON_WATCH_H
#define COMMON_DAEMON_WATCH_H

#include <sys/stat.h>

#include "daemon_facts.h"

struct daemon_watch {
	struct stat folder; /* of the pages, when they were opened */
	struct watched_page {
		int fd; /* owned, or -1 */
		uint32_t reloads, raised_sequence;
		uint64_t fatal_entry; /* see crash_facts.h */
	} pages[DAEMON_COUNT];
};

void daemon_watch_init(struct daemon_watch *);
void daemon_watch_deinit(struct daemon_watch *);
/* Returns true if all daemons run, and since the last call none has restarted,
 * reloaded, or raised or cleared a condition. */
bool daemon_watch_is_steady(struct daemon_watch *, const char *run_dir);

#endif
