/* Checks and merges the settings of transparent proxies; see proxy_mode.h. */
#include "proxy_mode.h"

bool
mode_is_transparent(struct slice mode)
{
	return (slice_is(mode, "transparent"));
}

bool
mode_is_permissive(struct slice mutual_tls_mode)
{
	return (slice_is(mutual_tls_mode, "permissive"));
}

const char *
mode_mistake(struct slice mode, const struct transparency *t)
{
	if (mode.size > 0 && !mode_is_transparent(mode) &&
	    !slice_is(mode, "direct"))
		return ("Mode must be \"direct\" or \"transparent\"");
	if (t != NULL && (uint64_t)t->outbound_port > UINT16_MAX)
		return ("TransparentProxy.OutboundListenerPort is not a valid "
			"port number");
	return (NULL);
}

int64_t
proxy_outbound_port(const struct connect_proxy_config *p)
{
	if (p->transparency == NULL || p->transparency->outbound_port == 0)
		return (OUTBOUND_PORT_DEFAULT);
	return (p->transparency->outbound_port);
}

struct transparency *
transparency_or_null(struct transparency *t)
{
	return (type_is_set(&transparency_type, t) ? t : NULL);
}

struct transparency *
transparency_merge(struct transparency *own,
    const struct transparency *fallback, struct arena *arena)
{
	struct transparency *all;

	if (fallback == NULL)
		return (transparency_or_null(own));
	all = arena_alloc(arena, sizeof(*all));
	*all = *fallback;
	if (own == NULL)
		return (transparency_or_null(all));
	if (own->outbound_port != 0)
		all->outbound_port = own->outbound_port;
	all->is_dialed_directly |= own->is_dialed_directly;
	return (transparency_or_null(
	    type_equal(&transparency_type, all, own) ? own : all));
}
