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
/* The same, but a heap with many free blocks is walked again only after the
 * daemon has done some work. The resident size is always read. */
void metrics_heap_refresh(void);
/* Set `stored`, which shows without a walk that data has been freed. */
void metrics_heap_note_stored(size_t bytes);

#endif
