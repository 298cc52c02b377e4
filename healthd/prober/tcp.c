/* TCP checks, which pass if they connect; see prober.h. */
#include "healthd/core/probe_text.h"
#include "prober.h"

bool
tcp_prepare(struct probe *probe, struct slice address)
{
	bool has_tls = check_may_use_tls(&probe->request.check);
	struct slice host, port;
	struct buf text = { 0 };

	if (!probe_split(address, &host, &port, &text)) {
		probe_end(
		    probe, RUN_NOT_CONNECTED, CHECK_CRITICAL, buf_slice(&text));
		buf_deinit(&text);
		return (false);
	}
	probe_handle_new(probe);
	/* An empty host means this machine, as in Go. */
	buf_printf(&text,
	    slice_find(host, ':', 0) != SIZE_MAX ? "%s://[%.*s]:%.*s/"
						 : "%s://%.*s:%.*s/",
	    has_tls ? "https" : "http",
	    SLICE_ARGS(host.size > 0 ? host : SLICE("127.0.0.1")),
	    SLICE_ARGS(port));
	curl_easy_setopt(
	    probe->easy, CURLOPT_URL, probe_text_of(probe, buf_slice(&text)));
	curl_easy_setopt(probe->easy, CURLOPT_CONNECT_ONLY, 1L);
	if (has_tls) {
		/* libcurl must not speak HTTP/2 itself. */
		curl_easy_setopt(probe->easy, CURLOPT_SSL_ENABLE_ALPN, 0L);
		tls_set(probe);
	}
	buf_deinit(&text);
	return (true);
}

void
tcp_fail(struct probe *probe, CURLcode code)
{
	struct buf text = { 0 };

	if (!dial_fault(probe, code, &text))
		buf_put_text(&text, curl_easy_strerror(code));
	probe_end(probe, RUN_NOT_CONNECTED, CHECK_CRITICAL, buf_slice(&text));
	buf_deinit(&text);
}

static void
begin(struct probe *probe)
{
	if (tcp_prepare(probe, probe->request.check.tcp))
		probe_go(probe);
}

static void
over(struct probe *probe, CURLcode code)
{
	const struct check_type *check = &probe->request.check;

	if (code != CURLE_OK)
		tcp_fail(probe, code);
	else
		probe_end(probe, RUN_DONE, CHECK_PASSING,
		    arena_printf(&probe->arena, "%s connect %.*s: Success",
			check->tcp_use_tls ? "TCP+TLS" : "TCP",
			SLICE_ARGS(check->tcp)));
}

const struct probe_kind tcp_kind = { .begin = begin, .over = over };
