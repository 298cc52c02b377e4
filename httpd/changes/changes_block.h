/*
 * Applies http_config.block_endpoints to streams of changes. A list that was
 * written for Consul cannot name /v1/changes, so a thing is left out of streams
 * if the endpoint that shows it is blocked.
 *
 * Tests  tests/system/kv/stream_test.py
 */
#ifndef HTTPD_CHANGES_BLOCK_H
#define HTTPD_CHANGES_BLOCK_H

#include "common/model/change_types.h"

/* Set the request's `hidden` from the blocked prefixes of paths. Returns false
 * if one of its selectors asks for a blocked thing, with the name in *refused.
 */
bool changes_block(struct changes_request *, struct slice_list blocked,
    struct arena *, struct slice *refused);

#endif
