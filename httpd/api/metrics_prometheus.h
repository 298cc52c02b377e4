/*
 * Metrics in Prometheus' text format 0.0.4, as go-metrics' sink and
 * client_golang write them: all since the start, except those that were not
 * updated for longer than the retention time.
 *
 * Quantiles  of the values of the last ten seconds, and NaN without any. They
 *	      are exact up to METRIC_RECENT values, then of the latest ones
 * Source     prometheus.io/docs/instrumenting/exposition_formats
 */
#ifndef HTTPD_METRICS_PROMETHEUS_H
#define HTTPD_METRICS_PROMETHEUS_H

#include "common/metrics/metrics_read.h"

/* `now` is the wall clock and `retention` the longest age, in seconds. */
void metrics_prometheus(
    const struct metrics_set *, double now, double retention, struct buf *out);
/* Append the value of a label, which has no line break, without its quotes. */
void prometheus_put_value(struct buf *, struct slice);

#define PROMETHEUS_CONTENT_TYPE "text/plain; version=0.0.4; charset=utf-8"

#endif
