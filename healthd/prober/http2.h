/*
 * A client of HTTP/2 for one request or one ping, on a connection that libcurl
 * has made.
 *
 * libcurl's own client would not do: it needs ALPN, and it loses the trailers
 * after a GOAWAY or a Content-Length. This one speaks HTTP/2 whatever TLS has
 * negotiated, as Consul does.
 *
 * Source  RFC 9113; golang.org/x/net/http2 for the texts
 * Tests   tests/compat/exchanges.py
 */
#ifndef HEALTHD_PROBER_HTTP2_H
#define HEALTHD_PROBER_HTTP2_H

#include <curl/curl.h>

#include "common/codec/type.h"

/* The first state after HTTP2_WAITING stays. */
enum http2_state {
	HTTP2_WAITING,
	HTTP2_ANSWERED, /* the stream has ended, or the ping is answered */
	HTTP2_CLOSED,	/* the connection is lost */
	HTTP2_FOREIGN,	/* the server speaks another protocol */
	HTTP2_BROKEN,	/* the server has broken the rules, or sent GOAWAY */
	HTTP2_STREAM_BROKEN, /* the answer is malformed, or was reset */
};

/* All zero is a client that has not begun. */
struct http2 {
	struct nghttp2_session *session; /* owned */
	CURL *easy;			 /* lent */
	int32_t stream;			 /* of the request; 0 for a ping */
	struct slice unsent;		 /* of the request's body; lent */
	size_t received; /* bytes, with those of decoded headers */
	enum http2_state state;
	struct buf why;	   /* the cause, if the state is a fault */
	bool has_settings; /* the server's have come */
	bool has_head;	   /* `head` is complete */
	/* The fields are lines like those of HTTP/1, for head_next(). A head
	 * that ends the stream is in both. */
	struct buf head, trailers;
	struct buf body;
};

/* Begin with a request, whose body must outlive the client. */
void http2_request(struct http2 *, CURL *, const struct pair *fields,
    size_t count, struct slice body);
/* Begin with a ping. */
void http2_ping(struct http2 *, CURL *);
/* Take what the server has sent, and update the state. */
void http2_read(struct http2 *);
void http2_deinit(struct http2 *);

#endif
