/* Loads more of OpenSSL; see x509_library.h. */
#include "x509_library.h"

#include "common/base/library.h"

struct x509_library libx509;

bool
x509_library_load(struct buf *why)
{
	static const struct library_function rows[] = {
#define X(name) { #name, offsetof(struct x509_library, name) },
		X509_FUNCTIONS(X)
#undef X
	};

	return (tls_library_load(why) &&
		library_load("libssl.so.3", rows, sizeof(rows) / sizeof(*rows),
		    &libx509, why) == ERR_OK);
}
