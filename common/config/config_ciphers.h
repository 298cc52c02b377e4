/*
 * The cipher suites that tls_cipher_suites may name.
 *
 * Source  docs/consul/tls.md 9
 */
#ifndef COMMON_CONFIG_CIPHERS_H
#define COMMON_CONFIG_CIPHERS_H

#include "common/base/bytes.h"

struct config_cipher {
	const char *name;
	const char *openssl_name;
	uint16_t number;
};

/* Take the first name off a list with commas. Returns NULL, and leaves the list
 * as it is, at its end or at an unknown name. */
const struct config_cipher *config_cipher_next(struct slice *list);
/* Returns the first unknown name of a list. If there is none, its data is NULL.
 */
struct slice config_cipher_unknown(struct slice list);

#endif
