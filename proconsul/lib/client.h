/*
 * The HTTP API as the commands use it: ask and wait, or start several calls
 * and wait for whichever is done first.
 *
 * Flags beat the environment (CONSUL_HTTP_ADDR and so on), which beats the
 * defaults. Errors are texts, worded as Consul's client library words them.
 *
 * Memory  answers live in the caller's arena
 * Source  docs/consul/cli.md 1; hashicorp/consul/api, as observed
 */
#ifndef PROCONSUL_CLIENT_H
#define PROCONSUL_CLIENT_H

#include <stdio.h>

#include "common/base/arena.h"
#include "common/base/bytes.h"
#include "common/base/err.h"
#include "common/codec/type.h"
#include "common/config/flags.h"

/* Members hold NULL where a flag was not given. This is the first member in the
 * options of each command that talks to an agent. */
struct client_options {
	const char *http_addr;
	const char *token;
	const char *token_file;
	const char *ca_file;
	const char *ca_path;
	const char *client_cert;
	const char *client_key;
	const char *tls_server_name;
	const char *datacenter;
	const char *name_space; /* the -namespace flag */
	bool is_stale;
};

struct client;
struct call;

struct request {
	struct arena *arena; /* lent */
	const char *method;  /* "GET" */
	struct slice path;   /* escaped; in the arena */
	struct slice body;   /* lent */
	FILE *body_file; /* lent; instead of `body`, read while it is sent */
	const char *body_name;	   /* of that file, for errors; lent */
	const char *last_event_id; /* lent; the header, or NULL */
	struct pair
	    *params; /* sorted by key, as Go prints them; in the arena */
	size_t param_count;
	/* Send it again, for about two seconds, if the connection is refused or
	 * breaks. Not with `body_file`, nor for streams. */
	bool may_repeat;
};

struct response {
	unsigned status;
	uint64_t index; /* X-Consul-Index, 0 where there is none */
	struct slice body;
	struct slice reason; /* of a refusal by ACLs, if the agent gives one */
	bool is_filtered;    /* the agent says that ACLs have left rows out */
	bool
	    denies_by_default; /* the agent's acl.default_policy, if it tells */
	bool lacks_leader;     /* X-Consul-KnownLeader is false */
};

/* Bytes of a body as they come, for streams; lent for the call. */
typedef void client_data_fn(void *arg, struct slice bytes);

/* NULL and *why when an option cannot be used. */
[[nodiscard]] struct client *client_new(
    const struct client_options *, struct buf *why);
void client_free(struct client *);
/* Returns the token that is sent, or "". It lasts as long as the client. */
const char *client_token(const struct client *);
/* Send another token from now on. Fails if it does not fit into a header. */
enum err client_set_token(struct client *, const char *, struct buf *why);
/* Let agents list the later requests in their tables of readers. That is for the
 * commands by which a program gets its data; the others only look. */
void client_count_as_reader(struct client *);
/* Give up on each later request after this time. */
void client_set_timeout(struct client *, struct duration);
/* Append the address of the API at another IP address, supposing that it has
 * the scheme and port of this client's. After a socket or a proxy's path, the
 * port is the usual one. */
void client_put_address_at(const struct client *, const char *ip, struct buf *);

/* `path` is fixed text. For a path that ends in what a user has named, take one
 * of the next two, which escape that. */
void request_init(
    struct request *, struct arena *, const char *method, const char *path);
/* `path` ends in a slash. The name becomes one more segment: its slashes are
 * escaped. */
void request_init_name(struct request *, struct arena *, const char *method,
    const char *path, struct slice name);
/* Like request_init_name(), but for a key or prefix of the KV store, whose
 * slashes stay. */
void request_init_key(
    struct request *, struct arena *, const char *method, struct slice key);
void request_param(struct request *, const char *name, const char *value);
void request_param_unless_empty(
    struct request *, const char *name, const char *value);
void request_param_uint(struct request *, const char *name, uint64_t value);

/* Send a request and wait for its answer, whatever the status. *why: `Get
 * "http://...": dial tcp ...`. */
enum err client_ask(struct client *, const struct request *, struct response *,
    struct buf *why);
/* Like client_ask(), but a status other than 200 is an error, and *why is
 * "Unexpected response code: 500 (<body>)". */
enum err client_ask_ok(struct client *, const struct request *,
    struct response *, struct buf *why);
/* Append the error text of an answer that is not 200. A reason becomes a
 * second line, "Denied: <reason>". */
void response_why(const struct response *, struct buf *why);
/* The same without the body, as Consul reports reads of keys. */
void response_why_short(const struct response *, struct buf *why);
/* Returns the status in a text that one of these two has made, or 0 for any
 * other text. */
unsigned response_status_in(const struct buf *why);

/* Start a call and return at once. `on_data` may be NULL: then the body is kept
 * for call_finish. */
struct call *client_start(struct client *, const struct request *,
    client_data_fn *on_data, void *arg);
/* Wait until a call is done or has passed bytes to its `on_data`, `fd` (-1:
 * none) is readable, or time is up. */
void client_wait(struct client *, int fd, int timeout_ms);
bool call_is_done(const struct call *);
/* The result of a call that is done; frees the call. ERR_NOT_FOUND: the agent
 * redirects to something other than what was named, so it is no use to try
 * again. */
enum err call_finish(
    struct call *, struct arena *, struct response *, struct buf *why);
void call_cancel(struct call *); /* frees; NULL is fine */
/* Status of an answer whose body is still coming; 0 before its head. */
unsigned call_status(const struct call *);

#endif
