/*
 * Tries one port of an agent in the ways that a caller could: in the clear,
 * with TLS but no certificate, and with the user's certificate. The requests
 * only read, and carry no token.
 *
 * Memory  findings live in the caller's arena
 * Source  docs/consul/tls.md 2; docs/consul/rpc.md 1 and 3
 */
#ifndef PROCONSUL_TLS_PROBE_H
#define PROCONSUL_TLS_PROBE_H

#include "common/base/clock.h"
#include "proconsul/lib/client_tls.h"

enum port_kind { PORT_HTTP, PORT_HTTPS, PORT_RPC };

struct port_probe {
	enum port_kind kind;
	const char *host;
	int64_t port;
	const char *name; /* expected in the certificate; NULL accepts any */
	struct duration timeout; /* for each connection */
	const struct tls *tls;	 /* lent */
};

/* Texts are NULL where they do not apply, and have no control characters. */
struct findings {
	const char *unreachable; /* why no connection could be made */
	bool is_closed;		 /* because nothing listens there */
	bool is_loopback;
	bool has_timed_out; /* so what was not served may not have been refused
			     */
	bool serves_plain;
	bool serves_anonymous; /* by TLS, without a client certificate */
	bool serves_user;      /* with the user's; tried only if needed */
	bool wants_certificate;
	const char *failure; /* why TLS was not served */
	struct slice self;   /* the body of /v1/agent/self */

	/* These are set if the agent has shown a certificate. */
	const char *cipher; /* with the version of TLS */
	const char *names;
	const char *issuer;
	const char *distrust;  /* why the certificate is not to be believed */
	struct wall end;       /* of the certificate */
	struct wall chain_end; /* the earliest, with the authorities above it */
};

void port_probe(const struct port_probe *, struct arena *, struct findings *);

#endif
