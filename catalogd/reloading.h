/*
 * Passes a reload of the whole agent on. healthd reloads first. Then catalogd
 * takes the result, be it a refusal, and notifies the other daemons.
 *
 * Tests  tests/system/agent/slow_reload_test.py
 */
#ifndef CATALOGD_RELOADING_H
#define CATALOGD_RELOADING_H

#include "common/daemon/daemon.h"

/* Calls `done` once all daemons have followed healthd, so that the caller of
 * Agent.Reload finds the new configuration everywhere. A daemon that is away or
 * slow is passed over. This uses the call's on_cancel and user_data, and does
 * not call `done` if the call is cancelled. */
void reloading_await(
    struct daemon *, struct call *, void (*done)(void *arg), void *arg);

#endif
