/*
 * Decides which of the requested DNS names a leaf gets. Consul 1.8.7 signs all.
 *
 * A dangerous name is left out rather than refused, because a client that has
 * one in auto_encrypt.dns_san would otherwise lose its servers.
 *
 * Tests  tests/system/mesh/mesh_trust_test.py
 */
#include "ca_task.h"
#include "common/log/log.h"

static struct slice
without_last_dot(struct slice name)
{
	return (slice_ends_with(name, SLICE("."))
		    ? slice_head(name, name.size - 1)
		    : name);
}

/* If the name ends with these labels, remove them and their dot. */
static bool
labels_cut(struct slice *name, struct slice labels)
{
	size_t at = name->size - labels.size;

	if (name->size < labels.size || (at > 0 && name->data[at - 1] != '.') ||
	    !slice_equal_fold(slice_tail(*name, at), labels))
		return (false);
	*name = without_last_dot(slice_head(*name, at));
	return (true);
}

/* Returns whether the name, less its domain, matches server.DC or
 * NODE.server.DC. */
static bool
is_server_of(struct slice name, struct slice datacenter)
{
	return (labels_cut(&name, datacenter) &&
		(slice_is(name, "*") || labels_cut(&name, SLICE("server"))));
}

/* Envoy compares the URI that it expects with DNS names too. Consul's agents
 * believe a server's name from any CA that they trust, Connect's included. */
static bool
is_dangerous(const struct config *config, struct slice_list other_datacenters,
    struct slice name)
{
	if (slice_find(name, '/', 0) != SIZE_MAX)
		return (true);
	name = without_last_dot(name);
	if (!labels_cut(&name, without_last_dot(slice_of_text(config->domain))))
		return (false);
	for (size_t i = 0; i < other_datacenters.count; i++)
		if (is_server_of(name, other_datacenters.items[i]))
			return (true);
	return (is_server_of(name, slice_of_text(config->datacenter)) ||
		is_server_of(name, slice_of_text(config->primary_datacenter)));
}

void
ca_names_restrict(struct ca_task *t, struct x509 *leaf)
{
	struct slice_list *kept = &leaf->dns_names, asked = *kept, others;
	struct slice last = SLICE("");

	if (asked.count == 0)
		return;
	others = router_others(t->owner, &t->arena);
	kept->count = 0;
	for (size_t i = 0; i < asked.count; i++)
		if (is_dangerous(
			t->owner->daemon->config, others, asked.items[i]))
			last = asked.items[i];
		else
			kept->items[kept->count++] = asked.items[i];
	if (kept->count < asked.count)
		log_warn(CA_LOG,
		    "omitted requested DNS names from a certificate, because "
		    "they are reserved for servers or contain a slash",
		    "uri=%.*s count=%zu last=%.*s",
		    SLICE_ARGS(leaf->uris.items[0]), asked.count - kept->count,
		    SLICE_ARGS(last));
}
