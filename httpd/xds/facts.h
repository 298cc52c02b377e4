/*
 * Keeps facts (core/build.h) up to date while calls follow them: by blocking
 * requests, or by polling for the methods that cannot block.
 *
 * Sharing  calls with the same token share a fact, except the registration, by
 *          which catalogd judges each stream
 * Errors   a fact keeps its reply while requests fail, unless its token is
 *          refused. Tokens are judged again within acl.token_ttl
 * Time     a fact outlasts its last follower by a minute, so that an Envoy can
 *          restart while the servers are away
 */
#ifndef HTTPD_XDS_FACTS_H
#define HTTPD_XDS_FACTS_H

#include "httpd/ask/reply.h"
#include "httpd/httpd.h"
#include "httpd/xds/core/build.h"

struct fact;

struct follower {
	LIST_ENTRY(follower) link;
	struct fact *fact; /* NULL if it follows none */
	/* Called when the reply or the error changes. It must not call
	 * functions of this file. */
	void (*changed)(void *arg);
	void *arg;
};

void fact_follow(struct httpd *, struct slice key, struct follower *);
void fact_leave(struct follower *);
/* Notify the followers of intentions, because their default may have changed.
 */
void facts_reload(struct httpd *);

struct slice fact_key(const struct fact *); /* lent while it is followed */
/* Both are lent until the next change. At first the reply is NULL and the error
 * is empty. A fact that has a reply has an error only if that lasts. */
struct reply *fact_reply(const struct fact *);
struct slice fact_error(const struct fact *);
bool fact_keeps_failing(const struct fact *);

#endif
