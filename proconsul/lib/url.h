/*
 * Texts in a URL, escaped as Go's net/url does it.
 *
 * Source  net/url shouldEscape, Values.Encode; RFC 3986 2
 */
#ifndef PROCONSUL_URL_H
#define PROCONSUL_URL_H

#include "common/base/bytes.h"

/* Append a name as a single path segment, escaping its slashes. */
void url_put_name(struct buf *, struct slice);
/*
 * Append a key that follows a slash. Its slashes stay, but the second of two in
 * a row is escaped, because servers would drop it.
 */
void url_put_key(struct buf *, struct slice);
void url_put_query(struct buf *, struct slice);
void url_put_host(struct buf *, struct slice);

#endif
