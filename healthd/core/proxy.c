/* Chooses the proxy of a request; see proxy.h. */
#include "common/match/no_proxy.h"
#include "probe_text.h"
#include "proxy.h"

static bool
has_scheme(struct slice proxy)
{
	return (slice_starts_with(proxy, SLICE("http://")) ||
		slice_starts_with(proxy, SLICE("https://")) ||
		slice_starts_with(proxy, SLICE("socks5://")));
}

void
proxy_find(
    const struct proxy_settings *settings, struct slice url, struct buf *out)
{
	bool is_tls = probe_url_is_tls(url);
	struct slice proxy = settings->http;

	if (is_tls && settings->https.size > 0)
		proxy = settings->https;
	if (proxy.size == 0 || no_proxy_covers(settings->exceptions,
				   probe_url_host(url), probe_url_port(url)))
		return;
	buf_put_text(out, has_scheme(proxy) ? "" : "http://");
	buf_put_slice(out, proxy);
}
