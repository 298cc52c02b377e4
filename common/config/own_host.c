/* Recognizes the agent's own machine; see own_host.h. */
#include <string.h>

#include "common/base/ip.h"
#include "own_host.h"

static bool
is_address(struct ip ip, struct slice text)
{
	struct ip other = ip_unmap(ip_parse(text));

	return (ip.size == other.size &&
		memcmp(ip.bytes, other.bytes, ip.size) == 0);
}

bool
own_host_is(const struct config *config, struct slice host)
{
	struct slice name = slice_of_text(config->node_name);
	struct ip ip = ip_unmap(ip_parse(host));

	if (ip_is_loopback_host(host))
		return (true);
	if (ip.size == 0)
		return (slice_equal_fold(host, name) ||
			slice_equal_fold(slice_take_field(&host, '.'), name));
	for (size_t i = 0; i < config->tagged_addresses.count; i++)
		if (is_address(ip, config->tagged_addresses.items[i].value))
			return (true);
	return (is_address(ip, slice_of_text(config->advertise_address)) ||
		is_address(ip, slice_of_text(config->bind_address)));
}
