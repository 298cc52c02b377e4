/* Loads OpenSSL; see openssl_library.h. */
#include "openssl_library.h"

#include "library.h"

/* The libraries must be those whose headers were compiled in. */
#define SUFFIX ".so." OPENSSL_MSTR(OPENSSL_SHLIB_VERSION)

struct openssl_library openssl; /* global, like linked functions */

bool
openssl_load_crypto(struct buf *why)
{
	static const struct library_function rows[] = {
#define X(name) LIBRARY_FUNCTION(name, struct openssl_library, name)
		LIBCRYPTO_FUNCTIONS(X)
#undef X
	};

	if (openssl.has_crypto)
		return (true);
	if (library_load("libcrypto" SUFFIX, rows, COUNT_OF(rows), &openssl,
		why) != ERR_OK)
		return (false);
	/* The agent's configuration decides alone. The host's openssl.cnf may
	 * also demand modules that the single file cannot load. There is no
	 * cleanup at the exit, because a worker may still use the library. */
	openssl.has_crypto =
	    openssl.OPENSSL_init_crypto(
		OPENSSL_INIT_NO_LOAD_CONFIG | OPENSSL_INIT_NO_ATEXIT, NULL) ==
	    1;
	if (!openssl.has_crypto)
		buf_put_text(why, "failed to initialize libcrypto");
	return (openssl.has_crypto);
}

bool
openssl_load_ssl(struct buf *why)
{
	static const struct library_function rows[] = {
#define X(name) LIBRARY_FUNCTION(name, struct openssl_library, name)
		LIBSSL_FUNCTIONS(X)
#undef X
	};

	if (openssl.has_ssl)
		return (true);
	if (library_load("libssl" SUFFIX, rows, COUNT_OF(rows), &openssl,
		why) != ERR_OK ||
	    !openssl_load_crypto(why))
		return (false);
	openssl.has_ssl =
	    openssl.OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG, NULL) == 1;
	if (!openssl.has_ssl)
		buf_put_text(why, "failed to initialize libssl");
	return (openssl.has_ssl);
}
