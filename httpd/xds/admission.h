/*
 * Follows the registration of one stream's proxy, with the stream's own token.
 * catalogd gives it only to a token that may act as the proxy, and says what
 * else that token may read. This decides the stream's audiences.
 *
 * A server reads a proxy of another node from the catalog. In all other cases
 * the proxy must be registered with this agent.
 *
 * Errors  the registration stays while requests fail, unless the token is
 *         refused
 * Tests   tests/system/mesh/xds_rights_test.py, xds_test.py
 */
#ifndef HTTPD_XDS_ADMISSION_H
#define HTTPD_XDS_ADMISSION_H

#include "audience.h"
#include "httpd/ask/reply.h"

struct admission;

struct proxy_name {
	struct slice node; /* empty for this agent */
	struct slice id;
};

/* The texts are copied. `changed` is called, never before this returns, when a
 * result of the functions below changes. It may free the admission. */
struct admission *admission_new(struct httpd *, struct proxy_name,
    struct slice token, void (*changed)(void *), void *arg);
void admission_free(struct admission *); /* NULL is fine */

/* All results are lent until the next change. */

/* Returns an encoded proxy_found without upstreams, or NULL. */
struct reply *admission_reply(const struct admission *);
/* Returns the upstreams of that reply, for division_make(). */
struct slice admission_upstreams(const struct admission *);
/* Returns why there is no reply. The text is empty before the first answer. */
struct slice admission_error(const struct admission *);
/* Returns the error for which the reply may be outdated, or an empty text. */
struct slice admission_warning(const struct admission *);
/* Returns NULL unless the proxy is registered and its token accepted. */
struct audience *admission_audience(struct admission *, enum reach);

#endif
