/*
 * The configuration of HTTP, prepared for use.
 *
 * Source  docs/consul/config.md: http_config, limits, addresses;
 *         docs/consul/http.md 1.2, 1.11
 */
#ifndef HTTPD_POLICY_H
#define HTTPD_POLICY_H

#include "common/base/arena.h"
#include "common/codec/newer.h"
#include "common/config/config.h"

struct head;
struct network; /* addresses that may write */

/* A parameter of today's Consul that is not built. */
struct newer_param {
	struct slice name;
	const struct newer *row;
};

struct policy {
	struct arena arena;		   /* of the texts that are not lent */
	struct duration handshake_timeout; /* of HTTPS; 0: none */
	unsigned connections_max;	   /* of one client address */
	uint64_t kv_value_max; /* bytes, for requests with Content-Length */
	uint64_t txn_max;      /* likewise */
	uint64_t txn_ops_max;
	struct duration wait_default; /* of blocking reads */
	struct duration wait_max;
	struct duration discovery_max_stale; /* 0: reads ask the leader */
	/* "Name: value\r\n", on every /v1 answer; by `denies` */
	struct slice api_headers[2];
	_Atomic bool denies;	   /* by default; workers read it */
	struct slice ui_headers;   /* on files of the page */
	struct slice ui_dir;	   /* lent; empty for our own files */
	struct slice ui_path;	   /* lent; "/ui/" */
	struct slice_list blocked; /* lent; prefixes of paths */
	struct network *writers;
	size_t writer_count;		  /* 0: everybody may write */
	struct newer_param *newer_params; /* in the arena */
	size_t newer_param_count;
	bool refuses_unprintable;
	bool has_cache; /* ?cached is allowed */
};

/* fatal() if a network is invalid. */
void policy_init(struct policy *, const struct config *);
void policy_deinit(struct policy *);
/* Takes the keys that a reload applies. Returns whether the headers of the API
 * have changed. */
bool policy_reload(struct policy *, const struct config *);

static inline struct slice
policy_api_headers(const struct policy *p)
{
	return (p->api_headers[p->denies]);
}

bool policy_blocks(const struct policy *, struct slice path);
/* `address` is the peer's, 4 or 16 bytes; empty for Unix sockets. */
bool policy_lets_write(const struct policy *, struct slice address);
/* Returns false if a browser sent the request for a page of another site, which
 * the operator has not allowed. */
bool policy_trusts_site(const struct policy *, const struct head *);
/* Returns the value of one of response_headers, by its canonical name; nil if
 * there is none. */
struct slice policy_header(const struct policy *, const char *name);

#endif
