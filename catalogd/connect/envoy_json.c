/* Guards the settings envoy_*_json; see envoy_json.h. */
#include "catalogd/acl/judge.h"
#include "common/codec/msgpack.h"
#include "envoy_json.h"

static bool
has_at(struct slice key, size_t at, struct slice part)
{
	return (key.size - at >= part.size &&
		slice_equal_fold(slice(key.data + at, part.size), part));
}

/* Keys are read in any case. For Consul's `connect envoy`, which is written in
 * Go, U+017F is a case of "s". */
static bool
is_guarded(struct slice key)
{
	if (!has_at(key, 0, SLICE("envoy_")))
		return (false);
	for (size_t at = 0; at < key.size; at++)
		if (has_at(key, at, SLICE("_json")) ||
		    has_at(key, at, SLICE("_j\xc5\xbfon")))
			return (true);
	return (false);
}

static bool
is_empty(struct slice value)
{
	struct reader in = reader(value);

	return (unpack_raw(&in).size == 0 && reader_done(&in));
}

static bool
key_judge(struct call *call, struct slice key)
{
	if (judge_needs(call, RESOURCE_OPERATOR, SLICE(""), ACCESS_WRITE))
		return (true);
	judge_words(call, ACL_DENIED ": Missing operator:write for %.*s",
	    SLICE_ARGS(key));
	return (false);
}

static bool
config_judge(struct call *call, const struct pair_list *config)
{
	for (size_t i = 0; i < config->count; i++) {
		const struct pair *it = &config->items[i];

		if (is_guarded(it->key) && !is_empty(it->value) &&
		    !key_judge(call, it->key))
			return (false);
	}
	return (true);
}

static bool
proxy_judge(struct call *call, const struct connect_proxy_config *proxy)
{
	if (proxy->access_logs != NULL && proxy->access_logs->path.size > 0 &&
	    !key_judge(call, SLICE("AccessLogs.Path")))
		return (false);
	for (size_t i = 0; i < proxy->upstreams.count; i++)
		if (!config_judge(call, &proxy->upstreams.items[i].config))
			return (false);
	return (config_judge(call, &proxy->config));
}

bool
envoy_json_judge(struct call *call, const struct agent_register_service *q)
{
	for (const struct service_definition *d = &q->service; d != NULL;
	     d = d->connect != NULL ? d->connect->sidecar_service : NULL)
		if (d->proxy != NULL && !proxy_judge(call, d->proxy))
			return (false);
	return (true);
}
