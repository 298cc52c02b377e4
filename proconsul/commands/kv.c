/* Keys, base64 and writes for the kv commands; see kv.h. */
#include <string.h>

#include "common/base/base64.h"
#include "common/codec/json.h"
#include "kv.h"

const char *
kv_key_strip(const char *key)
{
	return (*key == '/' ? key + 1 : key);
}

enum err
kv_key_check(const char *key, struct buf *why)
{
	if (*key != '/')
		return (ERR_OK);
	return (FAIL(why, ERR_INVALID,
	    "Invalid key. Key must not begin with a '/': %s", key));
}

enum err
kv_write(struct client *client, const struct request *request, bool *is_written,
    struct buf *why)
{
	struct response response;
	enum err err;

	err = client_ask_ok(client, request, &response, why);
	if (err == ERR_OK)
		*is_written = slice_starts_with(response.body, SLICE("true"));
	return (err);
}

enum err
kv_base64_decode(struct slice text, struct buf *out, struct buf *why)
{
	size_t bad_at;
	enum err err = base64_decode_at(text, out, &bad_at);

	if (err != ERR_OK)
		buf_printf(
		    why, "illegal base64 data at input byte %zu", bad_at);
	return (err);
}
