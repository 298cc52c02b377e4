/*
 * Judges the proxies that have no agent, and that servers configure; see
 * judge.h.
 *
 * Tests  tests/system/mesh/dataplane_why_test.py
 */
#include "common/base/called.h"
#include "judge.h"

static struct finding *
remark_add(struct judge *j, enum cause cause, const struct served_proxy *proxy,
    struct slice text)
{
	struct finding *finding = finding_add(j, cause,
	    SAY(j, "%.*s on %.*s: %.*s", SLICE_ARGS(proxy->id),
		SLICE_ARGS(proxy->node), SLICE_ARGS(text)),
	    ADVICE_SLICE("This problem affects the service mesh, not DNS. See "
			 "'Troubleshooting' in `proconsul help dataplane`."));

	finding->keeps_out = false;
	finding->node = proxy->node;
	finding->service_id = proxy->id;
	return (finding);
}

static void
troubles_judge(struct judge *j, const struct served_proxy *proxy)
{
	for (size_t i = 0; i < proxy->troubles.count; i++) {
		const struct served_trouble *t = &proxy->troubles.items[i];
		bool is_fault = slice_is(t->kind, "proxy-frozen") ||
				slice_is(t->kind, "proxy-rejects");

		remark_add(j,
		    is_fault ? CAUSE_PROXY_REJECTS : CAUSE_PROXY_OMITS, proxy,
		    SAY(j, "the server %.*s reports %.*s",
			SLICE_ARGS(proxy->server), SLICE_ARGS(t->kind)))
		    ->output = t->text;
	}
}

void
judge_served(struct judge *j)
{
	const struct served_proxies *all = &j->facts->served;
	bool has_unserved = false;

	j->report.proxies.items = all->proxies.items;
	j->report.proxies.count = all->proxies.count;
	for (size_t i = 0; i < all->proxies.count; i++) {
		const struct served_proxy *proxy = &all->proxies.items[i];

		troubles_judge(j, proxy);
		has_unserved |= !proxy->is_connected;
		if (!proxy->is_connected && all->silent.count == 0)
			remark_add(j, CAUSE_PROXY_UNSERVED, proxy,
			    SLICE("this proxy gets no configuration: it is not "
				  "connected to any server, and its node has "
				  "no agent"));
	}
	for (size_t i = 0; has_unserved && i < all->silent.count; i++)
		finding_add_unknown(
		    j, SAY(j,
			   "Some proxies are not connected to any server that "
			   "answered. They may be connected to %.*s, which "
			   "could not be asked.",
			   SLICE_ARGS(all->silent.items[i])));
}
