/*
 * Percent-encodes texts for the parts of a URL, as Go's net/url does it.
 *
 * Source  net/url shouldEscape, Values.Encode; RFC 3986 2
 * Tests   tests/common/text_parts_test.c
 */
#ifndef COMMON_URL_H
#define COMMON_URL_H

#include "bytes.h"

/* Append one byte as %XX. */
void url_put_byte(struct buf *, uint8_t);
/* Append a text. Letters, digits, "-_.~" and the characters in `kept` stay as
 * they are, and every other byte becomes %XX. */
void url_escape(struct buf *, struct slice, const char *kept);
/* Append a name as a single path segment, escaping its slashes. */
void url_put_name(struct buf *, struct slice);
/*
 * Append a key that follows a slash. Its slashes stay, but the second of two in
 * a row is escaped, because servers would drop it.
 */
void url_put_key(struct buf *, struct slice);
/* Append a name or a value of a query, in which a blank becomes a plus. */
void url_put_query(struct buf *, struct slice);
void url_put_host(struct buf *, struct slice);

#endif
