/*
 * Resets the timers, signal settings and closed standard descriptors that a
 * program may inherit from its parent, and that would break it.
 *
 * Tests  tests/system/agent/inherited_state_test.py
 */
#ifndef COMMON_DAEMON_INHERITED_H
#define COMMON_DAEMON_INHERITED_H

/* Call this first in main(). It stops interval timers, unblocks all signals,
 * and restores the default action of the signals that we rely on. Other ignored
 * signals stay ignored, as nohup expects. It also opens a placeholder for each
 * closed standard descriptor, so that no later file gets that number. */
void inherited_reset(void);

#endif
