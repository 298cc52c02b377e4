/* Sets the proxy for the request of an HTTP check; see prober.h. */
#include <stdlib.h>
#include <string.h>

#include "healthd/core/probe_text.h"
#include "healthd/core/proxy.h"
#include "prober.h"

/* The first of two variables that has a value, or "". */
static struct slice
variable(const char *first, const char *second)
{
	const char *value = getenv(first);

	if (value == NULL || *value == '\0')
		value = getenv(second);
	return (slice_of_text(value != NULL ? value : ""));
}

/* Returns the default port for the proxy's scheme, because libcurl would use
 * 1080. */
static long
default_port(struct slice proxy)
{
	if (slice_starts_with(proxy, SLICE("https:")))
		return (443);
	return (slice_starts_with(proxy, SLICE("socks5:")) ? 1080 : 80);
}

/* Returns the headers that Go sends with CONNECT, and removes those that
 * libcurl adds. */
static struct curl_slist *
connect_headers(void)
{
	static char agent[] = "User-Agent: Go-http-client/1.1";
	static char connection[] = "Proxy-Connection:";
	static struct curl_slist second = { connection, NULL };
	static struct curl_slist first = { agent, &second };

	return (&first);
}

void
http_proxy_set(struct probe *probe)
{
	const struct proxy_settings settings = {
		.http = variable("HTTP_PROXY", "http_proxy"),
		.https = variable("HTTPS_PROXY", "https_proxy"),
		.exceptions = variable("NO_PROXY", "no_proxy"),
	};
	struct slice url = buf_slice(&probe->url), proxy;
	CURL *easy = probe->easy;

	buf_reset(&probe->proxy);
	/* Use no proxy if link-local addresses are forbidden, because a proxy
	 * would connect to them for us. */
	if (!probe->request.avoids_link_local)
		proxy_find(&settings, url, &probe->proxy);
	proxy = buf_slice(&probe->proxy);
	curl_easy_setopt(easy, CURLOPT_PROXYPORT, default_port(proxy));
	/* libcurl's name for a SOCKS proxy that resolves names, as in Go. */
	if (slice_starts_with(proxy, SLICE("socks5:")))
		proxy = arena_printf(&probe->arena, "socks5h%.*s",
		    SLICE_ARGS(slice_tail(proxy, strlen("socks5"))));
	curl_easy_setopt(easy, CURLOPT_PROXY, probe_text_of(probe, proxy));
	/* We have applied NO_PROXY already, so libcurl must ignore it. */
	curl_easy_setopt(easy, CURLOPT_NOPROXY, "");
	if (probe_url_is_tls(url))
		curl_easy_setopt(easy, CURLOPT_PROXYHEADER, connect_headers());
}
