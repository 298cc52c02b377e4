/* Loads OpenSSL; see tls_library.h. */
#include "tls_library.h"

#include "common/base/library.h"

struct tls_library libssl; /* global, like linked functions */

bool
tls_library_load(struct buf *why)
{
	static const struct library_function functions[] = {
#define X(name) { #name, offsetof(struct tls_library, name) },
		TLS_FUNCTIONS(X)
#undef X
	};

	if (libssl.is_loaded)
		return (true);
	if (library_load("libssl.so.3", functions,
		sizeof(functions) / sizeof(*functions), &libssl, why) != ERR_OK)
		return (false);
	/* The agent's configuration decides alone, not openssl.cnf. */
	libssl.is_loaded =
	    libssl.OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG, NULL) == 1;
	if (!libssl.is_loaded)
		buf_put_text(why, "libssl does not start");
	return (libssl.is_loaded);
}
