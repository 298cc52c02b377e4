/*
 * Reads a long list range by range (walk.h), and encodes each range before the
 * next is read. So a scan takes about as much memory as its reply has bytes.
 *
 * Index  that of the reply is the highest of its ranges. A blocking read ends
 *	  after the first range if that has not reached its index
 * Tests  tests/catalogd/segments_test.c
 */
#ifndef CATALOGD_RANGES_H
#define CATALOGD_RANGES_H

#include "viewing.h"

/* The step `read` of the scan in a viewing. The reply has the same bytes as
 * that of viewing_read(). */
const void *ranges_read(struct scan *, struct state *, struct arena *);

#endif
