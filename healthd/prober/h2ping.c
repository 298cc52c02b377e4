/* Checks that pass if the server answers a PING frame of HTTP/2; see
 * prober.h. */
#include "prober.h"

static void
fail(struct probe *probe, const char *why)
{
	probe_end(probe, RUN_DONE, CHECK_CRITICAL,
	    arena_printf(&probe->arena, "HTTP2 ping failed: %s", why));
}

static void
begin(struct probe *probe)
{
	if (!tcp_prepare(probe, probe->request.check.h2ping))
		return;
	probe_hold(probe);
	probe_go(probe);
}

static void
over(struct probe *probe, CURLcode code)
{
	if (code != CURLE_OK) {
		tcp_fail(probe, code);
		return;
	}
	http2_ping(&probe->http2, probe->easy);
	probe_listen(probe);
}

static void
ready(struct probe *probe, bool is_late)
{
	struct http2 *http2 = &probe->http2;

	http2_read(http2);
	if (http2->state == HTTP2_ANSWERED)
		probe_end(probe, RUN_DONE, CHECK_PASSING,
		    SLICE("HTTP2 ping was successful"));
	else if (probe->tls_fault.size > 0)
		fail(probe, buf_text(&probe->tls_fault));
	else if (http2->state != HTTP2_WAITING)
		fail(probe, buf_text(&http2->why));
	else if (is_late)
		fail(probe, "context deadline exceeded");
}

const struct probe_kind h2ping_kind = {
	.begin = begin, .over = over, .ready = ready, .offers_http2 = true
};
