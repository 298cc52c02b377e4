/*
 * The memory of this daemon, which metrics.c measures for its gauges once in
 * each interval. Measuring walks all free blocks, so others share the result.
 */
#ifndef COMMON_METRICS_HEAP_H
#define COMMON_METRICS_HEAP_H

#include "common/base/trim.h"

/* Returns the last measurement. */
struct heap_use metrics_heap(void);
/* Measure now, and set the gauges. Only after metrics_open(). */
void metrics_heap_measure(void);

#endif
