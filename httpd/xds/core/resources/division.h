/*
 * Divides the registration of a proxy into the subjects of its builds.
 *
 * A subject has only what its unit needs. So the sidecars of one service get
 * equal subjects, and share those builds, although their IDs, addresses and
 * ports differ. A build sees nothing else of the registration, so a field that
 * is not copied here cannot reach another proxy.
 *
 * Tests  tests/system/mesh/xds_sharing_test.py, tests/fuzz/xds_fuzz.c
 */
#ifndef HTTPD_XDS_RESOURCES_DIVISION_H
#define HTTPD_XDS_RESOURCES_DIVISION_H

#include "build.h"

struct division {
	struct slice service; /* of the sidecar, or the gateway's name */
	/* A subject is empty if the proxy does not need that unit. */
	struct slice subjects[STREAM_UNIT_COUNT];
};

/* Move the upstreams out of an encoded proxy_found, so that sidecars can share
 * their bytes. Appends nothing if it is malformed. */
void division_detach(
    struct slice registration, struct buf *rest, struct buf *upstreams);
/* Divide those two. Returns false if they have no proxy or gateway. */
bool division_make(struct slice rest, struct slice upstreams, enum xds_api,
    struct arena *, struct division *);

#endif
