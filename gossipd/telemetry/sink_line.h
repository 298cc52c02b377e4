/*
 * Lines of statsd and its relatives, as go-metrics and DataDog's library write
 * them. Pure.
 *
 * statsd     name.label:1.000000|c       statsite has the same, over TCP
 * dogstatsd  name:1|c|#tag,label:value   one line per packet, no newline
 */
#ifndef GOSSIPD_SINK_LINE_H
#define GOSSIPD_SINK_LINE_H

#include "common/metrics/metrics_read.h"

/* `name` may include the host. The values of the labels are appended to it. */
void sink_line_statsd(struct buf *out, struct slice name, struct slice labels,
    enum metric_kind, double value);
/* `name` does not include the host. The labels become tags, after those of the
 * configuration. */
void sink_line_dogstatsd(struct buf *out, struct slice name,
    struct slice labels, const struct slice_list *tags, enum metric_kind,
    double value);

#endif
