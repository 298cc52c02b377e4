/*
 * Metrics as go-metrics shows them: those of the last complete interval or, if
 * there is none yet, of the current one.
 */
#ifndef HTTPD_METRICS_JSON_H
#define HTTPD_METRICS_JSON_H

#include "common/metrics/metrics_read.h"

void metrics_json(
    const struct metrics_set *, uint32_t current, struct buf *out);

#endif
