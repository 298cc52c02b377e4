/* Metrics of DNS questions; see dns_metrics.h. */
#include <string.h>

#include "dns_metrics.h"

void
dns_metrics_init(struct dns_metrics *f, const struct config *config)
{
	struct slice node = slice_of_text(config->node_name);

	f->domain = metrics_fixed(METRIC_dns_query, &node);
	f->pointer = metrics_fixed(METRIC_dns_ptr, &node);
}

static bool
is_below(const struct dns_query *q, const void *zone, size_t size)
{
	return (size > 1 && q->name_size >= size &&
		memcmp(q->folded + q->name_size - size, zone, size) == 0);
}

void
dns_metrics_answered(struct dns_metrics *f, const struct dns_settings *settings,
    const struct dns_query *q, struct instant begun)
{
	static const char arpa[] = "\4arpa"; /* with the root's empty label */
	struct metric *m = NULL;

	if (is_below(
		q, settings->zone.domain.data, settings->zone.domain.size) ||
	    is_below(q, settings->zone.alt_domain.data,
		settings->zone.alt_domain.size))
		m = f->domain;
	else if (is_below(q, arpa, sizeof(arpa)))
		m = f->pointer;
	if (m == NULL)
		return;
	f->at = instant_now();
	metric_add(m, (double)instant_since(f->at, begun).ns / 1e6);
}
