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

/* One for each setting. It begins zeroed, and must outlast the event loop. */
struct refusing {
	const char *setting; /* a constant */
	ev_timer end;
};

/* The limit with this key has refused something just now. */
void refusing_note(struct refusing *, struct ev_loop *, const char *setting);

#endif
