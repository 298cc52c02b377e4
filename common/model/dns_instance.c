/* Health, weight and address of an instance in DNS; see dns_instance.h. */
#include <string.h>

#include "common/base/ip.h"
#include "dns_instance.h"
#include "tagged.h"

/* --- Health and weight. --- */

bool
instance_is_failed_by(struct slice status, bool only_passing)
{
	return (slice_is(status, "critical") ||
		(only_passing && !slice_is(status, "passing")));
}

bool
instance_is_healthy(const struct check_service_node *i, bool only_passing)
{
	for (size_t j = 0; j < i->checks.count; j++)
		if (instance_is_failed_by(
			i->checks.items[j].status, only_passing))
			return (false);
	return (true);
}

/* Consul dns.go, findWeight, and AggregatedStatus: with an unknown status the
 * weight is 1. Only prepared queries and a floor return critical instances.
 * Those of a floor keep their weight, as clients pass over a weight of 0. */
uint16_t
instance_weight(const struct check_service_node *i)
{
	const struct weights *w = i->service->weights;
	int64_t passing = w == NULL ? 1 : w->passing;
	int64_t warning = w == NULL ? 1 : w->warning;
	bool has_warning = false, has_critical = false;

	for (size_t j = 0; j < i->checks.count; j++) {
		const struct health_check *c = &i->checks.items[j];

		if (c->service_name.size != 0 &&
		    !slice_equal(c->service_name, i->service->service))
			continue;
		if (slice_is(c->status, "warning"))
			has_warning = true;
		else if (slice_is(c->status, "critical"))
			has_critical = true;
		else if (!slice_is(c->status, "passing"))
			return (1);
	}
	if (has_critical && i->floor == 0)
		return (0);
	return ((uint16_t)(has_warning ? warning : passing));
}

/* --- Which address. --- */

size_t
instance_parse_ip(struct slice text, uint8_t *out)
{
	struct ip ip = ip_unmap(ip_parse(text));

	memcpy(out, ip.bytes, ip.size);
	return (ip.size);
}

/* Instances in other datacenters are given with their WAN address, if
 * translate_wan_addrs is set. */
static unsigned
wanted_of(const struct dns_reader *r, struct slice datacenter)
{
	bool is_wan =
	    r->translates_wan_addresses && !slice_equal(datacenter, r->home);

	return ((r->type != DNS_AAAA ? TAGGED_IPV4 : 0) |
		(r->type != DNS_A ? TAGGED_IPV6 : 0) |
		(is_wan ? TAGGED_WAN : 0));
}

struct slice
instance_node_address(const struct dns_reader *r, const struct node *n)
{
	return (tagged_node(
	    n->address, &n->tagged_addresses, wanted_of(r, n->datacenter)));
}

const struct service_port *
instance_named_port(const struct node_service *s, struct slice name)
{
	for (size_t i = 0; name.size > 0 && i < s->newer.ports.count; i++)
		if (slice_equal_fold(s->newer.ports.items[i].name, name))
			return (&s->newer.ports.items[i]);
	return (NULL);
}

bool
instance_has_port(const struct node_service *s, struct slice name)
{
	return (name.size == 0 || instance_named_port(s, name) != NULL);
}

/* The port of a WAN address replaces only the default port. */
uint16_t
instance_port(const struct dns_reader *r, const struct node_service *s)
{
	const struct service_port *named = instance_named_port(s, r->port);
	int64_t port = tagged_service(s, wanted_of(r, r->datacenter)).port;

	if (named != NULL && (!named->is_default || port == s->port))
		port = named->port;
	return ((uint16_t)port);
}

/* Consul compares case, too; here the case of a question does not change its
 * answer. */
static bool
is_asked(const struct dns_reader *r, struct slice text)
{
	uint8_t name[DNS_NAME_BYTES_MAX];
	size_t size;

	return (name_from_text(text, name, &size) &&
		slice_equal_fold(slice(name, size), r->asked));
}

struct dns_target
instance_target(const struct dns_reader *r, const struct check_service_node *i)
{
	struct slice of_service =
	    tagged_service(i->service, wanted_of(r, r->datacenter)).address;
	struct slice of_node = instance_node_address(r, i->node);
	struct dns_target to = { of_service.size != 0 ? of_service : of_node };

	to.ip_size = instance_parse_ip(of_service, to.ip);
	if (to.ip_size != 0 ||
	    (of_service.size != 0 && !is_asked(r, of_service)))
		return (to);
	to.ip_size = instance_parse_ip(of_node, to.ip);
	if (to.ip_size == 0)
		return (to);
	to.text = of_node;
	/* The node's name does not resolve to a tagged address. */
	to.is_by_node =
	    of_service.size != 0 || slice_equal(of_node, i->node->address);
	return (to);
}
