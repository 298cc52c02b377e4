/* URL escapes; see url.h. */
#include <string.h>

#include "url.h"

void
url_put_byte(struct buf *out, uint8_t c)
{
	buf_printf(out, "%%%02X", c);
}

void
url_escape(struct buf *out, struct slice text, const char *kept)
{
	static const char alphabet[] = "abcdefghijklmnopqrstuvwxyz"
				       "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				       "0123456789-_.~";
	uint8_t c;
	size_t i;

	for (i = 0; i < text.size; i++) {
		c = text.data[i];
		if (c != '\0' &&
		    (strchr(alphabet, c) != NULL || strchr(kept, c) != NULL))
			buf_put_u8(out, c);
		else
			url_put_byte(out, c);
	}
}

void
url_put_name(struct buf *out, struct slice name)
{
	url_escape(out, name, "$&+,:;=@");
}

void
url_put_key(struct buf *out, struct slice key)
{
	bool is_empty = true; /* no text since the last slash */
	size_t end;

	while ((end = slice_find(key, '/', 0)) != SIZE_MAX) {
		url_put_name(out, slice_head(key, end));
		is_empty = is_empty && end == 0;
		buf_put_text(out, is_empty ? "%2F" : "/");
		is_empty = !is_empty;
		key = slice_tail(key, end + 1);
	}
	url_put_name(out, key);
}

void
url_put_query(struct buf *out, struct slice text)
{
	struct slice word;
	size_t end;

	/* In a query, a blank is encoded as a plus. */
	while ((end = slice_find(text, ' ', 0)) != SIZE_MAX) {
		word = slice_head(text, end);
		url_escape(out, word, "");
		buf_put_u8(out, '+');
		text = slice_tail(text, end + 1);
	}
	url_escape(out, text, "");
}

void
url_put_host(struct buf *out, struct slice host)
{
	url_escape(out, host, "!$&'()*+,;=:[]<>\"");
}
