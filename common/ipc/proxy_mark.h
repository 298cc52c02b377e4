/*
 * A stream of xDS that shares lookups with other tokens relies on rights which
 * catalogd has once confirmed. Each request for its registration names these
 * rights in a mark (mark.h), and fails if the token no longer has them.
 * Otherwise a right that is lost between two blocking requests would go
 * unnoticed.
 *
 * Trust  the mark grants nothing; it can only make its own request fail
 */
#ifndef COMMON_PROXY_MARK_H
#define COMMON_PROXY_MARK_H

/* The text has the bits of enum proxy_right in one byte, and then the service
 * as which the token acts. */
#define MARK_PROXY_RIGHTS "ProxyClaim"

/* The MARK_CLIENT of all lookups for xDS. */
#define CLIENT_XDS "xDS"

#endif
