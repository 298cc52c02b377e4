/* Loads libnghttp2; see http2_library.h. */
#include "http2_library.h"

#include "common/base/library.h"

struct http2_library nghttp2;

enum err
http2_library_load(struct buf *why)
{
	static const struct library_function functions[] = {
#define X(name) LIBRARY_FUNCTION(nghttp2_##name, struct http2_library, name)
		HTTP2_FUNCTIONS(X)
#undef X
	};

	return (library_load(
	    "libnghttp2.so.14", functions, COUNT_OF(functions), &nghttp2, why));
}
