/*
 * Sends the metrics of all daemons to statsd, statsite and dogstatsd. They are
 * read from the daemons' metrics pages ten times a second, and each value
 * becomes a line.
 *
 * None of this runs unless a sink is configured. Levels are sent once a second.
 * If a page had more values than it can hold since the last reading, a counter
 * is sent as one sum and a sample as its mean; proconsul.metrics.folded counts
 * the values that were merged.
 *
 * Source  docs/consul/config.md 3, telemetry
 */
#ifndef GOSSIPD_SINKS_H
#define GOSSIPD_SINKS_H

#include "common/daemon/daemon.h"

struct sinks;

/* Returns NULL if no sink is configured. */
struct sinks *sinks_start(struct daemon *);
/* Call this when the configuration was reloaded; NULL is fine. */
void sinks_reload(struct sinks *);

#endif
