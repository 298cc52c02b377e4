/*
 * The server's side of a gRPC call, on one stream of HTTP/2.
 *
 * Events  a method's `run` is called from the event loop whenever the call may
 *         have changed, and never from within a function of this file
 * Limits  GRPC_MESSAGE_BYTES_MAX for a request, GRPC_FIRST_MESSAGE_S until the
 *         first, and the budget (budget.h); no compression
 * Source  "gRPC over HTTP2" in the documentation of gRPC
 */
#ifndef HTTPD_XDS_GRPC_H
#define HTTPD_XDS_GRPC_H

#include "common/model/grpc_status.h"
#include "httpd/conn/http2.h"
#include "httpd/httpd.h"

#define CONSUL_SERVICES "/hashicorp.consul."

struct conn;
struct grpc_call;

struct grpc_method {
	/* Returns the state of a new call. The token is lent meanwhile. */
	void *(*open)(struct httpd *, struct grpc_call *, struct slice token);
	void (*run)(void *state);
	/* The call has ended, and must not be used any more. */
	void (*close)(void *state);
};

enum grpc_kind {
	GRPC_UNARY,
	GRPC_ENDLESS,
	GRPC_DISCOVERY, /* endless, and carries a proxy's private key */
};

struct grpc_route {
	const char *path; /* NULL ends a table */
	const struct grpc_method *method;
	enum grpc_kind kind;
};

extern const struct grpc_method discovery_method, delta_method, check_method;
extern const struct grpc_method features_method, login_method, logout_method;
extern const struct grpc_method bootstrap_method, dns_method;
extern const struct grpc_method watch_servers_method;

/* For grpc_routes.c, which has the table. The table is lent for good. */
struct grpc_call *grpc_call_new(struct httpd *, const struct grpc_route *,
    struct conn *carrier, struct http2_stream *, struct account *);

/* For conn_callbacks. grpc_wake() also serves to have `run` called. */
void *grpc_open(struct httpd *, struct conn *carrier, struct http2_stream *,
    struct account *);
bool grpc_is_idle(const void *call);
void grpc_wake(void *call);
void grpc_free(void *call);
/* httpd is about to exit: end the call if it is endless. */
void grpc_hurry(void *call);
/* The client has been told to change servers. If the call is a stream of xDS,
 * end it once the client has had the time for that. grpc_keep() undoes this. */
void grpc_dismiss(void *call);
void grpc_keep(void *call);

/* Returns the connection on which the call has come. */
const struct conn *grpc_carrier(const struct grpc_call *);
/* Log that the call has failed, in the line that a request of HTTP gets. */
void grpc_log_error(const struct grpc_call *, struct slice why);

/* Take the next request, which is lent until `run` returns. */
bool grpc_receive(struct grpc_call *, struct slice *message);
/* The same, but the request stays the next, and counts against the budget. */
bool grpc_peek(struct grpc_call *, struct slice *message);
/* Returns whether the client has sent its last byte. */
bool grpc_is_half_closed(const struct grpc_call *);
/* Returns whether responses wait for a client that is slow to read. */
bool grpc_is_congested(const struct grpc_call *);
void grpc_send(struct grpc_call *, struct slice message);
/* End the call after its responses. Only the first status counts. */
void grpc_end(struct grpc_call *, enum grpc_status, const char *format, ...)
    PRINTF_LIKE(3, 4);

#endif
