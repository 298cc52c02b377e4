/*
 * A client's copy of the encoded reply of a view. It takes deltas from a
 * server, and passes them on to httpd as one if httpd still has the version
 * that it was given last (MARK_BASE). So a large reply crosses the edge whole
 * only once, even for a reader that skips versions.
 *
 * Tests  tests/cluster/views_test.py, tests/fuzz/view_fuzz.c
 */
#ifndef CATALOGD_MIRROR_H
#define CATALOGD_MIRROR_H

#include "common/ipc/ipc.h"

/* A zeroed struct has no reply. */
struct mirror {
	struct buf reply;
	uint8_t digest[VIEW_DIGEST_BYTES];
	struct buf delta;		 /* that has made `reply`, or empty */
	uint8_t base[VIEW_DIGEST_BYTES]; /* the digest before that delta */
	bool is_given;			 /* httpd has got this version */
};

/* Apply a content other than nil (common/model/view_types.h), which leads to
 * the version with this digest. Returns false if either is malformed; the reply
 * must then be discarded. */
MUST_CHECK bool mirror_update(
    struct mirror *, struct slice content, struct slice digest);
/* Answer a call with the reply. */
void mirror_answer(struct mirror *, struct call *);
/* Returns the memory that the mirror owns. */
size_t mirror_size(const struct mirror *);
void mirror_deinit(struct mirror *);

#endif
