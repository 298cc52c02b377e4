/*
 * Decodes the answer of catalogd to a read that has MARK_BASE
 * (common/model/view_types.h).
 *
 * Tests  tests/system/cache/views_test.py, tests/fuzz/view_fuzz.c
 */
#ifndef HTTPD_PATCH_H
#define HTTPD_PATCH_H

#include "common/model/view_types.h"

/* All texts are lent by the answer. */
struct patch {
	struct slice digest; /* of the reply; empty if it has none */
	struct slice base;   /* the digest from which a delta leads, or empty */
	struct slice content; /* that delta, or else the whole reply */
	/* If this is set, the next two replace what the reply says. */
	bool has_age;
	bool knows_leader;
	struct duration last_contact;
};

/* An answer of another form, or a malformed one, counts as a whole reply. */
struct patch patch_read(struct slice answer);

#endif
