/*
 * Metrics: counters, samples and gauges under Consul's names (metrics_table.h).
 *
 * Each daemon keeps its metrics in a page of shared memory in the run folder.
 * Adding a value costs a few stores, and no message, system call, allocation or
 * wake-up. The processes that show or send metrics (httpd, gossipd, the
 * launcher) map the pages read only: metrics_read.h.
 *
 * Time     that of the loop's turn. Values are collected in intervals of
 *	    METRICS_INTERVAL_S of the wall clock, as in go-metrics' memory sink
 * Memory   METRICS_ROWS_MAX metrics per daemon. If the page is full, the
 *	    agent's own metrics replace those whose name or label a caller has
 *	    chosen. The latter replace only each other, after a minute without
 *	    use. proconsul.metrics.dropped counts values that find no room
 * Threads  only that of the event loop
 * Source   docs/consul/config.md 7; go-metrics, inmem.go
 */
#ifndef COMMON_METRICS_H
#define COMMON_METRICS_H

#include <sys/types.h>

#include "common/base/bytes.h"
#include "common/base/clock.h"
#include "metrics_table.h"

#define METRICS_PULSE_S 2

struct metric; /* a metric in this daemon's page */
struct metrics_page;

/* Create this daemon's page at `path`, readable by `group`; a page of an
 * earlier process is marked as obsolete, and counts as a restart. fatal() on
 * failure. Values that are added before this are ignored. */
void metrics_open(const char *path, gid_t group);
/* Count this start as a restart if metrics_open() has found a page, begin the
 * record of crashes (crashes.h), and have the report of a crash kept in the
 * page. This reads what the predecessor wrote, so call it inside the sandbox. */
void metrics_past_take(void);
/* Record a reload of the configuration: `why` is its error, or NULL if it
 * succeeded. */
void metrics_reloaded(const char *why);
/* Call this from the event loop, at its start and then every METRICS_PULSE_S.
 * Otherwise the daemon is taken to hang (daemon_facts.h). */
void metrics_pulse(void);
/* Replace the encoded struct that daemon_report_read() gets. */
void metrics_report(struct slice);
/* The same for daemon_raised_read(). */
void metrics_conditions(struct slice);
/* Should the page also hold the latest single values, for statsd and the
 * like? */
void metrics_keep_values(bool);
/* Should each interval also measure a struct process_use, for Prometheus? */
void metrics_measure_use(bool);
/* Call this at the beginning of each turn of the loop; `now` is in seconds of
 * the wall clock. */
void metrics_turn(double now);

/* Add a value to a metric of metrics_table.h that has no label. */
void metrics_add(enum metric_id, double value);
/* Stop showing a LEVEL, for example because a new leader reports it now. */
void metrics_end(enum metric_id);
void metrics_add_since(enum metric_id, struct instant begun); /* in ms */
/* Add a value to a metric with labels, which come in the table's order;
 * metrics_add_for() adds 1. */
void metrics_add_for(enum metric_id, struct slice label);
void metrics_add_labelled(
    enum metric_id, const struct slice *labels, double value);

/* Returns a metric of the table, for frequent use with metric_add(). It is
 * never replaced. */
struct metric *metrics_fixed(enum metric_id, const struct slice *labels);
/* Stop showing a LEVEL of metrics_fixed(), and let any other metric replace it.
 * The pointer is then invalid. NULL is fine. */
void metric_release(struct metric *);

/* A metric whose name is made at run time, perhaps with a label. It is never
 * replaced, so there must be few of them. Returns NULL if the page is full. */
struct metric *metrics_named(enum metric_kind, struct slice name);
struct metric *metrics_named_for(
    enum metric_kind, struct slice name, const char *label, struct slice value);
/* Like metrics_named() and metrics_fixed(), for a name or label that a caller
 * has chosen. The metric may be replaced: use the pointer at once. */
struct metric *metrics_passing(enum metric_kind, struct slice name);
struct metric *metrics_passing_for(enum metric_id, const struct slice *labels);
void metric_add(struct metric *, double value); /* NULL: nothing is done */

/* This daemon's page as others map it; NULL before metrics_open(). */
const struct metrics_page *metrics_own_page(void);
double milliseconds_since(struct instant begun); /* reads the clock */

#endif
