/*
 * A receiver of metrics: looks up its address, connects, and keeps the lines
 * that are not sent yet.
 *
 * Loss    packets that cannot be sent are dropped, and lines for a stream as
 *         long as SINK_BYTES_MAX wait. After a failure it connects again every
 *         five seconds, and drops all lines meanwhile
 * Source  go-metrics: statsd.go, statsite.go
 */
#ifndef GOSSIPD_SINK_H
#define GOSSIPD_SINK_H

#include <ev.h>

#include "common/base/bytes.h"
#include "common/base/clock.h"

#define SINK_BYTES_MAX	(64 * 1024)
#define SINK_PACKET_MAX 1400

enum sink_kind { SINK_STATSD, SINK_STATSITE, SINK_DOGSTATSD, SINK_COUNT };

struct sink {
	enum sink_kind kind;
	struct ev_loop *loop; /* lent */
	char *target;	      /* owned: "host:port"; NULL: there is none */
	int fd;		      /* -1: not connected */
	bool is_resolving;
	bool was_logged; /* the failure has been logged */
	struct instant again_at;
	struct buf out;
};

/* `target` as configured; empty: the sink is off. */
void sink_init(
    struct sink *, enum sink_kind, struct ev_loop *, struct slice target);
bool sink_is_on(const struct sink *);
/* Is it connected or connecting, so that lines are accepted? */
bool sink_is_open(const struct sink *);
/* Start to connect, if it is not connected and the last failure is long enough
 * ago. */
void sink_open(struct sink *, struct instant now);
/* Send a whole line, or keep it for sink_flush(). */
void sink_put(struct sink *, struct slice line);
void sink_flush(struct sink *);

#endif
