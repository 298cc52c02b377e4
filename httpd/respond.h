/*
 * Answers: status, headers in Go's order, body; made once, sent to many.
 *
 * Order    headers of the handler sorted by name, then Date, Content-Length,
 *	    a Content-Type that Go would have guessed, Connection
 * Memory   a blob is one finished answer with a reference count, so that a
 *	    thousand waiting clients share it
 * Source   docs/consul/http.md 1.3, 1.5, 1.7; bytes captured from Consul
 */
#ifndef HTTPD_RESPOND_H
#define HTTPD_RESPOND_H

#include "common/base/bytes.h"
#include "common/base/idmap.h"
#include "common/model/rpc_types.h"
#include "gzip.h"
#include "rope.h"

enum content {
	CONTENT_NONE,
	CONTENT_JSON,
	CONTENT_TEXT,  /* "text/plain; charset=utf-8", guessed by Go */
	CONTENT_PLAIN, /* "text/plain", as said by the handler */
	CONTENT_RAW,   /* a key's value: plain, and not to be sniffed */
	CONTENT_HTML,
};

struct response {
	int status;
	enum content content;
	bool is_api;	   /* of /v1: Vary, gzip, configured headers */
	bool has_meta;	   /* X-Consul-Index, -Knownleader, -Lastcontact */
	bool has_contact;  /* the same without X-Consul-Index */
	bool has_index;	   /* X-Consul-Index alone */
	bool is_filtered;  /* X-Consul-Results-Filtered-By-Acls */
	bool is_bodiless;  /* head only: HEAD, or a stream that follows */
	bool is_stream;	   /* chunks follow; no Content-Length */
	bool is_unchanged; /* the client has this already: see ask_again() */
	uint64_t index;
	uint64_t floor; /* X-Consul-Floor, unless it is 0 */
	struct duration last_contact;
	bool knows_leader;
	const char *consistency;   /* or NULL */
	struct slice allow;	   /* empty: none; likewise below */
	struct slice content_type; /* overrides `content` */
	struct slice location;
	struct slice retry_after;
	struct slice acl_reason;   /* X-Consul-Acl-Reason */
	struct slice reason;	   /* X-Consul-Reason */
	struct slice content_hash; /* X-Consul-Contenthash */
	struct slice cache;	   /* X-Cache; with HIT, Age as well */
	struct duration age;
	struct slice primary_datacenter; /* X-Consul-Primary-Datacenter */
	struct slice last_modified;
	struct slice extra_headers; /* "Name: value\r\n" */
	struct buf body;	    /* owned */
	/* A reference to a body that is ready to be sent, compressed if that is
	 * wanted; `body` is then empty. Or NULL. */
	struct rope *rope;
};

void response_deinit(struct response *);
/* Set the body to this JSON text. */
void response_json_text(struct response *, const char *json);
void response_text(struct response *, int status, const char *format, ...)
    PRINTF_LIKE(3, 4);
void response_text_slice(struct response *, int status, struct slice text);
void response_meta(struct response *, const struct query_meta *);

/* What the head of an answer says, so that nobody has to parse it. */
struct gist {
	uint64_t index; /* X-Consul-Index, or 0 */
	uint16_t status;
	bool is_filtered; /* ACLs have left rows out */
};

/* A finished answer: the head, with room for Date, and the body. */
struct blob {
	struct idmap_node node; /* for the cache of answers */
	unsigned references;
	unsigned cached_count; /* of them, from the cache of answers */
	struct gist gist;
	size_t date_at;	   /* where its DATE_BYTES go */
	size_t contact_at; /* digits of X-Consul-Lastcontact; 0: has none */
	size_t contact_size;
	struct duration contact; /* what these digits say */
	size_t cache_at;  /* where X-Cache would go; 0: the status is not 200 */
	size_t head_size; /* with the empty line */
	size_t size;	  /* of head and body */
	struct rope *rope; /* a reference to the body; NULL if `data` has it */
	uint8_t data[];
};

#define DATE_BYTES 29
/* A large body with this much capacity to spare becomes its blob, which saves
 * the page faults of a copy. */
#define BLOB_HEAD_ROOM ((size_t)1024)
/* The last header of a streamed answer. */
#define CHUNKED_HEADER "Transfer-Encoding: chunked\r\n"

struct render_options {
	bool is_pretty;		    /* JSON with four blanks a level */
	bool wants_gzip;	    /* docs/consul/http.md 1.11 */
	struct gzip *gzip;	    /* lent */
	struct slice extra_headers; /* "Name: value\r\n", lent */
};

/* Render *response, and deinit it. The caller owns a reference. */
struct blob *blob_new(struct response *, const struct render_options *);
/* Returns a piece of a streamed body, which has no head, for conn_push(). */
struct blob *blob_of_piece(struct slice, bool is_chunk);
void blob_release(struct blob *); /* NULL is fine */
/* Returns the size of `data`. */
size_t blob_own_size(const struct blob *);
/* Fill in the parts of a blob from an offset on; as rope_parts(). If the body
 * is a rope, the offset must lie in it. */
size_t blob_parts(
    const struct blob *, size_t from, struct slice *parts, size_t count_max);
/* Take or give up a reference for the cache of answers. */
void blob_cache(struct blob *);
void blob_uncache(struct blob *);
/* Returns the own bytes of all blobs that are not cached. The cache does not
 * shrink when clients read their answers. */
size_t blobs_backlog(void);

/* "Sun, 22 Nov 2026 18:37:53 GMT". */
void http_date(int64_t seconds, char out[DATE_BYTES + 1]);
const char *http_status_text(int status);

#endif
