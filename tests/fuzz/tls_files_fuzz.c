/* Any bytes as certificate, key and CAs, and as what a peer sends: each refusal
 * has a reason. */
#include <stdlib.h>

#include "common/tls/tls.h"
#include "common/tls/tls_stream.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
feed(struct tls_stream *stream, struct slice bytes, struct buf *wire)
{
	struct buf plain = { 0 };

	tls_receive(stream, slice_head(bytes, bytes.size / 2), &plain, wire);
	tls_receive(stream, slice_tail(bytes, bytes.size / 2), &plain, wire);
	if (plain.size > 0 || (tls_state(stream) != TLS_HANDSHAKE &&
				  tls_error(stream)[0] == '\0'))
		abort();
	tls_stream_free(stream);
}

static void
use(const struct config_tls *keys, struct slice bytes)
{
	static const char *const protocols[] = { "h2", NULL };
	const struct slice pair = tls_has_pair(keys) ? bytes : SLICE("");
	const struct tls_files files = { pair, pair, bytes, bytes };
	struct buf why = { 0 }, wire = { 0 };
	struct tls *tls = tls_new(keys, &files, &why);

	if ((tls == NULL) != (why.size > 0))
		abort();
	if (tls != NULL) {
		feed(tls_accept(tls, TLS_PORT_NATIVE, protocols), bytes, &wire);
		feed(tls_connect(tls, "server", &wire), bytes, &wire);
	}
	tls_free(tls);
	buf_deinit(&why);
	buf_deinit(&wire);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct config_tls keys = { 0 };

	use(&keys, slice(data, size));
	keys.ca_file = keys.cert_file = keys.key_file = SLICE("file");
	use(&keys, slice(data, size));
	return (0);
}
