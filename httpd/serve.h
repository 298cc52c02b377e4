/*
 * From bytes to a handler: parses a request, and checks it in Consul's order.
 *
 * Source  docs/consul/http.md 1.1, 1.2
 */
#ifndef HTTPD_SERVE_H
#define HTTPD_SERVE_H

#include "common/codec/chunks.h"
#include "httpd/conn/conn.h"
#include "httpd/core/parse.h"

/* Progress of the request at the front of a connection; zeroed for each
 * request. */
struct intake {
	size_t scanned;	  /* bytes searched for the end of the head */
	size_t needed;	  /* bytes until it is complete; 0: not known */
	size_t head_size; /* of a chunked request, once known; else 0 */
	struct chunk_scan chunks;
	enum chunks chunks_found; /* by the last scan */
	bool is_in_body;
	bool has_continued; /* "100 Continue" was sent */
};

struct served {
	size_t taken;	      /* bytes; 0: the request is incomplete */
	size_t discard;	      /* bytes of an unwanted body, still to come */
	bool wants_continue;  /* send "100 Continue" now */
	enum refusal refusal; /* REFUSAL_NONE, or answer this and close */
};

/* Serve the request at the front of `bytes`. If `taken` is not 0 and there is
 * no refusal, the request has been answered or waits. */
void serve(struct httpd *, struct conn *, struct intake *, struct slice bytes,
    struct served *);

#endif
