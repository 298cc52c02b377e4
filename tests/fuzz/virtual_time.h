/*
 * Replaces the timers and the clock of libev, so that time passes only when a
 * fuzzer says so. The fuzzer also wraps instant_now() with virtual_time_now().
 */
#ifndef TESTS_FUZZ_VIRTUAL_TIME_H
#define TESTS_FUZZ_VIRTUAL_TIME_H

#include <ev.h>

#include "common/base/clock.h"

/* Set the clock to its start. No timer may be running. */
void virtual_time_reset(void);
struct instant virtual_time_now(void);
/* Advance the clock. Timers that are due fire in the next turn of the loop. */
void virtual_time_pass(struct ev_loop *, struct duration);

#endif
