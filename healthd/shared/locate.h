/*
 * Finds out whether a host or a caller is on this machine. healthd has no
 * network, so it asks the prober (prober/machine.h has the rules).
 *
 * Time   nothing is cached, so the answer fits the interfaces as they are now
 * Tests  tests/system/sharing/shared_prober_test.py
 */
#ifndef HEALTHD_SHARED_LOCATE_H
#define HEALTHD_SHARED_LOCATE_H

#include "common/base/bytes.h"

struct healthd;

struct location {
	/* The host could be looked up. Otherwise the next two are false. */
	bool is_known;
	/* The host is loopback, an address of this machine or of one of its
	 * containers, or a name for such an address. */
	bool is_here;
	bool is_caller; /* the host is the caller's address, or a name for it */
	/* The caller has loopback or an address of this machine. That is also
	 * set if only the lookup of the host has failed. */
	bool is_caller_here;
};

typedef void locate_fn(void *arg, const struct location *);

/* Locate a host, which is an IP address or a name, and a caller, which is an IP
 * address. An empty host means this machine, and an empty caller is nowhere.
 * The callback is called once, within 8 seconds, and never before this function
 * has returned. */
void locate(struct healthd *, struct slice host, struct slice caller,
    locate_fn *, void *arg);

#endif
