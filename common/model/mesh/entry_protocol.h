/*
 * Finds a misspelt protocol in service-defaults or proxy-defaults. Consul
 * stores any text there, so such an entry gets a warning and is not refused.
 *
 * Tests  tests/system/catalog/registration_mistakes_test.py
 */
#ifndef COMMON_ENTRY_PROTOCOL_H
#define COMMON_ENTRY_PROTOCOL_H

#include "entry_types.h"

#define ENTRY_PROTOCOL_UNKNOWN \
	"is not tcp, http, http2 or grpc, so proxies treat it as tcp"

/* Returns the entry's protocol if no proxy knows it, or else an empty text. */
struct slice entry_protocol_unknown(const struct config_entry *);

#endif
