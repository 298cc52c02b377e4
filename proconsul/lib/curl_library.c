/* Loads libcurl when it is first needed; see curl_library.h. */
#include "curl_library.h"

#include "common/base/library.h"
#include "common/base/openssl_library.h"

#define CURL_LIBRARY "libcurl.so.4"

const struct curl_library *
curl_library_load(struct buf *why)
{
	static const struct library_function functions[] = {
#define X(name) LIBRARY_FUNCTION(curl_##name, struct curl_library, name)
		CURL_FUNCTIONS(X)
#undef X
	};
	static struct curl_library library; /* one per process */
	static bool is_loaded;

	if (is_loaded)
		return (&library);
	if (library_load(CURL_LIBRARY, functions, COUNT_OF(functions), &library,
		why) != ERR_OK)
		return (NULL);
	/* Otherwise libcurl would make OpenSSL read openssl.cnf. */
	if (!openssl_load_crypto(why))
		return (NULL);
	if (library.global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
		buf_put_text(why, CURL_LIBRARY " does not start");
		return (NULL);
	}
	is_loaded = true;
	return (&library);
}
