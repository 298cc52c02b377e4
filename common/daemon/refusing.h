/*
 * Raises the condition limit-refuses while a limit of the configuration refuses
 * work, and names the setting.
 *
 * Tests  tests/cluster/limit_spared_test.py
 */
#ifndef COMMON_REFUSING_H
#define COMMON_REFUSING_H

#include <ev.h>

#include "common/base/clock.h"

#define REFUSING_LASTS SECONDS(10) /* after the last refusal */

/* The state for one setting. It starts zeroed, and must outlive the event
 * loop. */
struct refusing {
	const char *setting; /* a constant */
	ev_timer end;
};

/* Reports that the limit named `setting` has just refused something. The
 * condition stays raised for REFUSING_LASTS from now. */
void refusing_note(struct refusing *, struct ev_loop *, const char *setting);

#endif
