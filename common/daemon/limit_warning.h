/*
 * Raises the condition limit-refuses while a limit of the configuration refuses
 * work, and names the setting.
 *
 * Tests  tests/system/http/limit_spared_test.py
 */
#ifndef COMMON_LIMIT_WARNING_H
#define COMMON_LIMIT_WARNING_H

#include <ev.h>

#include "common/base/clock.h"

#define LIMIT_WARNING_LASTS SECONDS(10) /* after the last refusal */

/* The state for one setting. It starts zeroed, and must outlive the event
 * loop. */
struct limit_warning {
	const char *setting; /* a constant */
	ev_timer end;
};

/* Reports that the limit named `setting` has just refused something. The
 * condition stays raised for LIMIT_WARNING_LASTS from now. */
void limit_warning_note(
    struct limit_warning *, struct ev_loop *, const char *setting);

#endif
