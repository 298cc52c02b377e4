/* Metrics of DNS questions; see dns_metrics.h. */
#include "dns_metrics.h"

void
dns_metrics_init(struct dns_metrics *f, const struct config *config)
{
	struct slice node = slice_of_text(config->node_name);

	f->domain = metrics_fixed(METRIC_dns_query, &node);
	f->pointer = metrics_fixed(METRIC_dns_ptr, &node);
}

void
dns_metrics_answered(struct dns_metrics *f, const struct dns_settings *settings,
    const struct dns_query *q, struct instant begun)
{
	static const char arpa[] = "\4arpa"; /* with the root's empty label */
	struct slice name = slice(q->folded, q->name_size);
	struct metric *m = NULL;
	size_t prefix;

	if (zone_find(&settings->zone, name, &prefix))
		m = f->domain;
	else if (name_ends_with(name, slice(arpa, sizeof(arpa)), &prefix))
		m = f->pointer;
	if (m == NULL)
		return;
	f->at = instant_now();
	metric_add(m, (double)instant_since(f->at, begun).ns / 1e6);
}

void
dns_metrics_query_reused(struct instant begun)
{
	metrics_add_since(METRIC_query_execute, begun);
}
