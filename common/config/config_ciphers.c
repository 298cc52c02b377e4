/* Cipher suites of TLS; see config_ciphers.h. */
#include "config_ciphers.h"

/* clang-format off */
static const struct config_cipher ciphers[] = {
	{ "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256", 0xc02b },
	{ "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "ECDHE-ECDSA-AES256-GCM-SHA384", 0xc02c },
	{ "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", "ECDHE-ECDSA-AES128-SHA256", 0xc023 },
	{ "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "ECDHE-ECDSA-AES128-SHA", 0xc009 },
	{ "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "ECDHE-ECDSA-AES256-SHA", 0xc00a },
	{ "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305", 0xcca9 },
	{ "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "ECDHE-RSA-AES128-GCM-SHA256", 0xc02f },
	{ "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "ECDHE-RSA-AES256-GCM-SHA384", 0xc030 },
	{ "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", "ECDHE-RSA-AES128-SHA256", 0xc027 },
	{ "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "ECDHE-RSA-AES128-SHA", 0xc013 },
	{ "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", "ECDHE-RSA-AES256-SHA", 0xc014 },
	{ "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-RSA-CHACHA20-POLY1305", 0xcca8 },
};
/* clang-format on */

const struct config_cipher *
config_cipher_next(struct slice *list)
{
	size_t end = slice_find(*list, ',', 0);
	struct slice name = end == SIZE_MAX ? *list : slice_head(*list, end);

	for (size_t i = 0; i < COUNT_OF(ciphers); i++) {
		if (!slice_is(name, ciphers[i].name))
			continue;
		*list = slice_tail(*list, name.size + (end != SIZE_MAX));
		return (&ciphers[i]);
	}
	return (NULL);
}

struct slice
config_cipher_unknown(struct slice list)
{
	size_t end;

	while (config_cipher_next(&list) != NULL)
		continue;
	if (list.size == 0)
		return ((struct slice){ NULL, 0 });
	end = slice_find(list, ',', 0);
	return (end == SIZE_MAX ? list : slice_head(list, end));
}
