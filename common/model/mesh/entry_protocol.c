/* Finds a misspelt protocol; see entry_protocol.h. */
#include "entry_protocol.h"
#include "common/codec/msgpack.h"

static bool
is_known(struct slice protocol)
{
	static const char *const known[] = { "", "tcp", "http", "http2",
		"grpc" };

	for (size_t i = 0; i < COUNT_OF(known); i++)
		if (slice_equal_fold(protocol, slice_of_text(known[i])))
			return (true);
	return (false);
}

struct slice
entry_protocol_unknown(const struct config_entry *e)
{
	struct slice protocol = e->protocol;

	for (size_t i = 0; i < e->config.count && is_known(protocol); i++) {
		struct reader value = reader(e->config.items[i].value);

		if (slice_equal_fold(e->config.items[i].key, SLICE("protocol")))
			protocol = unpack_raw(&value);
	}
	return (is_known(protocol) ? SLICE("") : protocol);
}
