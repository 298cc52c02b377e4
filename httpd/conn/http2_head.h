/*
 * Translates heads between the fields of HTTP/2 and the text of HTTP/1.1.
 *
 * libnghttp2 or http2_head_check() has checked the fields of a request: none
 * has a line break, method and path have no blank, the pseudo-headers come
 * first, and Connection and Transfer-Encoding are absent.
 *
 * Source  RFC 9113 8.2, 8.3
 */
#ifndef HTTPD_HTTP2_HEAD_H
#define HTTPD_HTTP2_HEAD_H

#include <nghttp2/nghttp2.h>

#include "common/base/bytes.h"

/* The head of a request while its fields arrive; zeroed at first. */
struct http2_head {
	struct buf method;
	struct buf path;
	struct buf lines; /* "name: value\r\n" */
	bool has_authority;
	bool has_length;
	/* For http2_head_check(): */
	unsigned
	    seen; /* a bit for each pseudo-header, and one for other fields */
	bool is_malformed;
};

/* Check the next field, if libnghttp2 does not. :authority may be empty. */
void http2_head_check(
    struct http2_head *, struct slice name, struct slice value);
/* Returns whether all fields have passed that check, and none is missing. */
bool http2_head_is_valid(const struct http2_head *);

void http2_head_add(struct http2_head *, struct slice name, struct slice value);
/* Append the head as that of a connection's last request. Returns whether it
 * announces a chunked body. */
bool http2_head_put(const struct http2_head *, bool has_body, struct buf *out);
void http2_head_deinit(struct http2_head *); /* zeroes it again */

/* Returns the fields of an answer's complete head, :status first, or of its
 * trailers. The caller frees the array; its texts are lent by `head`. */
nghttp2_nv *http2_head_fields(struct slice head, size_t *count);

#endif
