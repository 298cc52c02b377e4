/*
 * Chooses the way of a request to its server: directly, or through which proxy.
 * The rules are Go's, because the variables were written for Consul.
 *
 * Source  golang.org/x/net/http/httpproxy
 * Tests   tests/gossipd/finder_route_test.c
 */
#ifndef GOSSIPD_FINDER_ROUTE_H
#define GOSSIPD_FINDER_ROUTE_H

#include "web.h"

/* HTTP_PROXY, HTTPS_PROXY and NO_PROXY; "" if unset. */
struct route_settings {
	const char *http, *https, *exceptions;
};

/* All texts are in the look-up's arena. */
struct route {
	/* The request's URL, but with its `server_name`, if there is one. */
	const char *url;
	const char *server; /* HOST:PORT, if `url` names another; or NULL */
	const char *proxy;  /* "" for none */
	long proxy_port;    /* if `proxy` names none */
	const char *shown;  /* for errors: the host, and the proxy */
};

/* Read the variables, before the sandbox. */
struct route_settings route_settings_read(struct lookup *);
MUST_CHECK bool route_choose(struct lookup *, const struct route_settings *,
    const struct web_request *, struct route *);

#endif
