/*
 * Keeps facts (core/resources/build.h) up to date while calls follow them: by
 * blocking requests, or by polling for the methods that cannot block.
 *
 * Sharing  calls with the same token share a fact. So do the streams of a
 * shared audience (audience.h), which take only answers that ACLs have left
 *          whole. If one token gets less, the next is tried at once. Tokens that
 *          have each got the same instances share the bytes of that reply
 * Errors   a fact keeps its reply while requests fail, unless its own token is
 *          refused. That token is judged again within acl.token_ttl
 * Time     a fact outlasts its last follower by a minute, so that an Envoy can
 *          restart while the servers are away
 */
#ifndef HTTPD_XDS_FACTS_H
#define HTTPD_XDS_FACTS_H

#include "audience.h"
#include "httpd/ask/reply.h"
#include "httpd/httpd.h"
#include "httpd/xds/core/resources/build.h"

struct fact;

struct follower {
	LIST_ENTRY(follower) link;
	struct fact *fact; /* NULL if it follows none */
	/* Called when the reply or the error changes. It must not call
	 * functions of this file. */
	void (*changed)(void *arg);
	void *arg;
};

/* The key has no token, and the audience must cover it. */
void fact_follow(
    struct httpd *, struct audience *, struct slice key, struct follower *);
/* The same for a call that has no admission. */
void fact_follow_with_token(
    struct httpd *, struct slice token, struct slice key, struct follower *);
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
/* Returns 0 if there is no reply. Two facts have the same version only if they
 * have the same key and their replies say the same. */
uint64_t fact_version(const struct fact *);

#endif
