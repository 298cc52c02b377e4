/* The configuration of HTTP; see policy.h. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/ip.h"
#include "common/base/limits.h"
#include "common/log/log.h"
#include "httpd/core/parse.h"
#include "policy.h"

/* A longer max_query_time counts as this, because deadlines are twice as long
 * and must not overflow. */
#define WAIT_LONGEST SECONDS(INT64_C(365) * 24 * 3600)

struct network {
	struct ip ip;
	unsigned bits;
};

/* Go's canonical form: "x-frame-options" is "X-Frame-Options". */
static void
put_canonical(struct buf *out, struct slice name)
{
	bool is_first = true;

	for (size_t i = 0; i < name.size; i++) {
		int c = name.data[i];

		buf_put_u8(out, (uint8_t)(is_first ? toupper(c) : tolower(c)));
		is_first = c == '-';
	}
}

/* Returns false if the text has a line break, which would begin a new
 * header. */
static bool
is_one_line(struct slice text)
{
	for (size_t i = 0; i < text.size; i++)
		if (text.data[i] < 0x20 && text.data[i] != '\t')
			return (false);
	return (true);
}

static struct slice
api_headers_make(
    struct policy *p, const struct config *config, const char *default_policy)
{
	struct buf out = {};

	buf_put_slice(&out, p->ui_headers);
	buf_printf(&out, "X-Consul-Default-Acl-Policy: %s\r\n", default_policy);
	if (config->keys.translate_wan_addrs)
		buf_put_text(&out, "X-Consul-Translate-Addresses: true\r\n");
	return (arena_take(&p->arena, &out));
}

static void
headers_make(struct policy *p, const struct config *config)
{
	const struct pair_list *given =
	    &config->keys.http_config.response_headers;
	struct pair *sorted =
	    arena_array(&p->arena, given->count + 1, sizeof(*sorted));
	struct buf out = {};

	if (given->count > 0)
		memcpy(sorted, given->items, given->count * sizeof(*sorted));
	qsort(sorted, given->count, sizeof(*sorted), slice_order);
	for (size_t i = 0; i < given->count; i++) {
		if (!is_one_line(sorted[i].key) ||
		    !is_one_line(sorted[i].value))
			fatal("http_config.response_headers: the header "
			      "\"%.*s\" contains a line break",
			    SLICE_ARGS(sorted[i].key));
		put_canonical(&out, sorted[i].key);
		buf_put_text(&out, ": ");
		buf_put_slice(&out, sorted[i].value);
		buf_put_text(&out, "\r\n");
	}
	p->ui_headers = arena_take(&p->arena, &out);
	p->api_headers[false] = api_headers_make(p, config, "allow");
	p->api_headers[true] = api_headers_make(p, config, "deny");
}

/* Parse a network, such as "10.0.0.0/8" or "::1/128". */
static bool
network_parse(struct arena *arena, struct slice text, struct network *out)
{
	char *address = arena_text(arena, text);
	char *slash = strchr(address, '/');
	char *end;
	unsigned long bits;

	if (slash == NULL)
		return (false);
	*slash = '\0';
	bits = strtoul(slash + 1, &end, 10);
	if (end == slash + 1 || *end != '\0')
		return (false);
	out->ip = ip_parse(slice_of_text(address));
	out->bits = (unsigned)bits;
	return (out->ip.size > 0 && bits <= out->ip.size * 8);
}

static void
writers_make(struct policy *p, const struct config *config)
{
	const struct slice_list *given =
	    &config->keys.http_config.allow_write_http_from;

	p->writers =
	    arena_array(&p->arena, given->count + 1, sizeof(*p->writers));
	for (size_t i = 0; i < given->count; i++)
		if (!network_parse(&p->arena, given->items[i],
			&p->writers[p->writer_count++]))
			fatal("allow_write_http_from: invalid CIDR address: "
			      "%.*s",
			    SLICE_ARGS(given->items[i]));
}

static void
newer_params_make(struct policy *p)
{
	const struct newer *row;
	struct buf all = {};

	for (size_t i = 0; (row = newer_row(i)) != NULL; i++)
		if (row->area == NEWER_PARAM && row->fate != NEWER_BUILT) {
			struct newer_param param = { slice_of_text(row->name),
				row };

			buf_put(&all, &param, sizeof(param));
		}
	p->newer_param_count = all.size / sizeof(*p->newer_params);
	p->newer_params = arena_alloc(&p->arena, all.size);
	if (all.size > 0)
		memcpy(p->newer_params, all.data, all.size);
	buf_deinit(&all);
}

void
policy_init(struct policy *p, const struct config *config)
{
	const struct config_keys *keys = &config->keys;

	*p = (struct policy){ .kv_value_max = keys->limits.kv_max_value_size,
		.txn_max = keys->limits.txn_max_req_len,
		.txn_ops_max = keys->limits.txn_max_ops,
		.wait_default = keys->default_query_time,
		.wait_max = { MIN(keys->max_query_time.ns, WAIT_LONGEST.ns) },
		.discovery_max_stale = keys->discovery_max_stale,
		.has_cache = keys->http_config.use_cache,
		.refuses_unprintable =
		    !keys->disable_http_unprintable_char_filter };
	arena_init(&p->arena);
	p->handshake_timeout = keys->limits.https_handshake_timeout;
	policy_reload(p, config);
	/* As Consul: a transaction may be as large as a value. */
	if (p->txn_max < p->kv_value_max)
		p->txn_max = p->kv_value_max;
	p->ui_path = slice_of_text(config->ui_content_path);
	p->ui_dir = keys->ui_dir;
	p->blocked = keys->http_config.block_endpoints;
	headers_make(p, config);
	writers_make(p, config);
	newer_params_make(p);
}

void
policy_deinit(struct policy *p)
{
	arena_deinit(&p->arena);
}

bool
policy_reload(struct policy *p, const struct config *config)
{
	const struct config_keys *keys = &config->keys;
	bool did_deny = p->denies;

	p->connections_max = (unsigned)keys->limits.http_max_conns_per_client;
	p->denies =
	    keys->acl.enabled && !slice_is(keys->acl.default_policy, "allow");
	return (p->denies != did_deny);
}

bool
policy_blocks(const struct policy *p, struct slice path)
{
	for (size_t i = 0; i < p->blocked.count; i++)
		if (slice_starts_with(path, p->blocked.items[i]))
			return (true);
	return (false);
}

static bool
network_has(const struct network *n, struct slice address)
{
	unsigned whole = n->bits / 8, rest = n->bits % 8;

	if (address.size != n->ip.size ||
	    memcmp(address.data, n->ip.bytes, whole) != 0)
		return (false);
	return (rest == 0 ||
		(address.data[whole] ^ n->ip.bytes[whole]) >> (8 - rest) == 0);
}

bool
policy_lets_write(const struct policy *p, struct slice address)
{
	for (size_t i = 0; i < p->writer_count; i++)
		if (network_has(&p->writers[i], address))
			return (true);
	return (p->writer_count == 0);
}

struct slice
policy_header(const struct policy *p, const char *name)
{
	for (struct slice rest = p->ui_headers; rest.size > 0;) {
		struct slice line = slice_head(rest, slice_find(rest, '\r', 0));
		size_t colon = slice_find(line, ':', 0);

		if (slice_is(slice_head(line, colon), name))
			return (header_trim(slice_tail(line, colon + 1)));
		rest = slice_tail(rest, line.size + 2);
	}
	return ((struct slice){});
}

/* Browsers send Sec-Fetch-Site only over HTTPS and to loopback addresses. */
static bool
is_same_origin(const struct head *head)
{
	struct slice origin = head->origin; /* "http://host:port", or "null" */
	size_t slash = slice_find(origin, '/', 0);

	if (head->fetch_site.size > 0)
		return (slice_is(head->fetch_site, "same-origin") ||
			slice_is(head->fetch_site, "none"));
	return (slash != SIZE_MAX && slash + 2 < origin.size &&
		slice_equal_fold(slice_tail(origin, slash + 2), head->host));
}

/* A proxy may change Host, or grant CORS itself. But another site can set
 * X-Consul-Token, even empty, or use another method than POST, only if that was
 * granted (Fetch Standard, "CORS-preflight fetch"). */
static bool
is_granted(const struct head *head)
{
	return (head->consul_token.data != NULL ||
		(head->forwarded_for.size > 0 && head->method != HTTP_POST));
}

bool
policy_trusts_site(const struct policy *p, const struct head *head)
{
	struct slice allowed;

	if (head->origin.size == 0 && head->fetch_site.size == 0)
		return (true); /* no browser */
	if (is_same_origin(head) || is_granted(head))
		return (true);
	allowed = policy_header(p, "Access-Control-Allow-Origin");
	return (allowed.size > 0 &&
		(slice_is(allowed, "*") || slice_equal(allowed, head->origin)));
}
