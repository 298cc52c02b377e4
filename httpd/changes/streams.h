/*
 * Streams of changes: writes the pages of feed.h to their clients.
 *
 * Pressure  a stream reads its next page when the last one is written, so a
 *           client that stops reading holds one page and delays nobody
 * Fairness  streams take turns page by page, for a few milliseconds in each
 *           turn of the event loop
 * Outages   a stream whose calls keep failing says `stalled`. If its client has
 *           not asked for progress, it only withholds its sign of life: such a
 *           client knows no `stalled`, and may not resume after an end. Only a
 *           stream behind a load balancer is ended (httpd/ask/readiness.h)
 * Tests     tests/system/kv/stream_test.py
 */
#ifndef HTTPD_STREAMS_H
#define HTTPD_STREAMS_H

#include "common/model/change_text.h"

struct httpd;
struct request;
struct streams;

struct streams *streams_new(struct httpd *);
/* Answer the request with a stream, or with the error of its first
 * page. `has_begun` is that of feed_join(). */
void streams_add(const struct request *, const struct changes_request *,
    struct change_form, bool has_begun);
/* End of a turn of the event loop, before conns_turn(): write what is due. */
void streams_turn(struct streams *);

#endif
