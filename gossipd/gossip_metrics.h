/*
 * gossipd's metrics, except those of its sockets: members that join and leave,
 * events, messages by kind, and the time until a ping is answered.
 *
 * Source  docs/consul/config.md 7; serf's serf.go, memberlist's state.go
 */
#ifndef GOSSIPD_GOSSIP_METRICS_H
#define GOSSIPD_GOSSIP_METRICS_H

#include "gossipd/core/gossip.h"

/* The state for one pool. */
struct gossip_metrics {
	uint32_t ping; /* sequence of our last ping; 0: it was answered */
	struct instant pinged_at;
	unsigned health_score;
	struct instant queues_at; /* when their lengths were measured last */
};

void gossip_metrics_heard(struct gossip_metrics *, const struct message *);
/* Count what the steps of a turn have produced. */
void gossip_metrics_effects(
    struct gossip_metrics *, const struct gossip_effects *);
/* Call this after a tick that has produced packets. */
void gossip_metrics_gossip(struct instant begun);
/* Measure the health score and, every 30 s, the lengths of the gossip
 * queues. */
void gossip_metrics_stats(struct gossip_metrics *, const struct gossip_stats *);

#endif
