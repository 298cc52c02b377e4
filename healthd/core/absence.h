/*
 * Judges whether a failing instance is gone, so that it may be removed in spite
 * of a floor. In case of doubt it is not: an instance that answers with an
 * error, or too late, or whose dependency is down, may still serve.
 *
 * Source  proconsul-protect(1)
 * Tests   tests/healthd/absence_test.c,
 *         tests/system/catalog/floor_removal_test.py
 */
#ifndef HEALTHD_ABSENCE_H
#define HEALTHD_ABSENCE_H

#include "local.h"

/* Note where a run has found nobody, if anywhere. The output that the check
 * shows would not do, since it may be discarded or held back. */
void absence_note(struct local_check *, struct slice output);
/* Returns the ID of a check that shows the instance to be gone, or else an
 * empty text. */
struct slice absence_find(const struct local *, const struct local_service *,
    struct slice node_address);

#endif
