/*
 * Checks that pass if the server answers a PING frame of HTTP/2; see prober.h.
 * The few frames are written and read by hand.
 *
 * Source  RFC 9113 3.4 (preface), 4.1 (frames), 6.5 (SETTINGS), 6.7 (PING)
 */
#include "prober.h"

#define FRAME_SETTINGS 4
#define FRAME_PING     6
#define FRAME_GOAWAY   7
#define FLAG_ACK       1
#define ANSWER_MAX     65536 /* a good answer has less than 100 bytes */

/* clang-format off */
#define PAYLOAD      "a check!"
#define PREFACE      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
#define SETTINGS     "\0\0\0\4\0\0\0\0\0"
#define SETTINGS_ACK "\0\0\0\4\1\0\0\0\0"
#define PING         "\0\0\10\6\0\0\0\0\0" PAYLOAD
/* clang-format on */

static void
fail(struct probe *probe, const char *why)
{
	probe_end(probe, RUN_DONE, CHECK_CRITICAL,
	    arena_printf(&probe->arena, "HTTP2 ping failed: %s", why));
}

/* So few bytes always fit into the buffer of a new socket. */
static bool
put(struct probe *probe, struct slice bytes)
{
	size_t sent = 0;

	return (curl_easy_send(probe->easy, bytes.data, bytes.size, &sent) ==
		    CURLE_OK &&
		sent == bytes.size);
}

static void
begin(struct probe *probe)
{
	if (!tcp_prepare(probe, probe->request.check.h2ping))
		return;
	probe_hold(probe);
	probe_go(probe);
}

/* Returns true if what has come so far has ended the probe. */
static bool
frames_judge(struct probe *probe)
{
	struct reader rd = reader(buf_slice(&probe->answer));

	for (bool is_first = true;; is_first = false) {
		uint32_t head = read_be32(&rd);
		uint8_t type = head & 0xff, flags = read_u8(&rd);
		struct slice payload;

		if (is_first && !rd.has_failed && type != FRAME_SETTINGS) {
			fail(probe, "the server does not speak HTTP/2");
			return (true);
		}
		(void)read_be32(&rd); /* the stream */
		payload = read_bytes(&rd, head >> 8);
		if (rd.has_failed)
			return (false);
		if (is_first && !probe->has_settings)
			probe->has_settings = put(probe, SLICE(SETTINGS_ACK));
		if (type == FRAME_GOAWAY) {
			fail(probe, "the server sent GOAWAY");
			return (true);
		}
		if (type == FRAME_PING && (flags & FLAG_ACK) != 0 &&
		    slice_is(payload, PAYLOAD)) {
			probe_end(probe, RUN_DONE, CHECK_PASSING,
			    SLICE("HTTP2 ping was successful"));
			return (true);
		}
	}
}

static void
ready(struct probe *probe, bool is_late)
{
	char bytes[4096];
	size_t size;
	CURLcode code;

	/* TLS may hold more than the socket shows, so read all there is. */
	do {
		size = 0;
		code = curl_easy_recv(probe->easy, bytes, sizeof(bytes), &size);
		buf_put(&probe->answer, bytes, size);
	} while (size > 0 && probe->answer.size < ANSWER_MAX);
	if (frames_judge(probe))
		return;
	if (probe->answer.size >= ANSWER_MAX)
		fail(probe, "the server sends other frames without end");
	else if (code != CURLE_AGAIN && probe->tls_fault.size > 0)
		fail(probe, buf_text(&probe->tls_fault));
	else if (code != CURLE_AGAIN)
		fail(probe, "the server closed the connection");
	else if (is_late)
		fail(probe, "context deadline exceeded");
}

static void
over(struct probe *probe, CURLcode code)
{
	if (code != CURLE_OK)
		tcp_fail(probe, code);
	else if (!put(probe, SLICE(PREFACE SETTINGS PING)))
		fail(probe, "the server closed the connection");
	else
		probe_listen(probe);
}

const struct probe_kind h2ping_kind = {
	.begin = begin, .over = over, .ready = ready
};
