/*
 * Records who reads keys and services over HTTP, and tells catalogd when it
 * asks. core/reads.h has the table. Nothing here changes an answer.
 *
 * A handler calls readers_note() after it has asked for its answer. If the
 * request still waits, the connection reports its end. So it does not matter
 * which cache or shared question answers.
 *
 * Source  docs/reference/reader-tracking.md
 * Tests   tests/system/kv/readers_table_test.py
 */
#ifndef HTTPD_READERS_H
#define HTTPD_READERS_H

#include "common/daemon/daemon.h"
#include "httpd/readers/core/reads.h"

struct changes_request;
struct gist;
struct httpd;
struct request;
struct service_specific_request;

/* What a request reads. */
struct reading {
	enum read_kind kind;
	bool is_narrow; /* it selects a part of what the name has */
	struct slice name;
	struct slice datacenter;
	uint64_t index; /* ?index, or 0 */
};

/* Returns NULL if http_config.track_readers is false. */
struct readers *readers_new(const struct config *);
/* Record a name of a request that has been answered, or waits. */
void readers_note(const struct request *, const struct reading *);
/* Returns what a request about a service reads. Call it before asking, which
 * clears the index. It is narrow unless `is_whole` and nothing is selected. */
struct reading reading_of_service(
    const struct service_specific_request *, bool is_whole);
/* These two are callbacks of connections. */
void readers_answered(struct httpd *, struct visitor *, const struct gist *);
void readers_closed(struct httpd *, struct visitor *);

/* Record the names that a stream selects, until readers_stream_end(). */
void readers_stream_begin(
    const struct request *, const struct changes_request *, struct visitor *);
void readers_stream_end(struct httpd *, struct visitor *);

void on_agent_readers(
    struct daemon *, struct call *, const struct readers_name *);

#endif
