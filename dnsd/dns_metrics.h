/*
 * Metrics: how long it takes to answer questions under our domain, and reverse
 * lookups of addresses.
 *
 * Source  docs/consul/config.md 7; Consul's dns.go, handleQuery and handlePtr
 */
#ifndef DNSD_DNS_METRICS_H
#define DNSD_DNS_METRICS_H

#include "common/config/config.h"
#include "common/metrics/metrics.h"
#include "packet.h"
#include "settings.h"

struct dns_metrics {
	struct metric *domain; /* lent */
	struct metric *pointer;
	/* Within a turn, the end time of one question serves as the start time
	 * of the next, which halves the clock reads. */
	struct instant at;
};

void dns_metrics_init(struct dns_metrics *, const struct config *);
/* Call this when a question that arrived at `begun` has been answered. */
void dns_metrics_answered(struct dns_metrics *, const struct dns_settings *,
    const struct dns_query *, struct instant begun);
/* Count a question that has used the execution of a prepared query for another
 * one. catalogd counts the executions, so the sum has each question once. */
void dns_metrics_query_reused(struct instant begun);

#endif
