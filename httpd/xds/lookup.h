/*
 * A repeated request to catalogd, with its last reply and error. Each fact and
 * each admission has one.
 *
 * Errors  the reply stays while requests fail, unless the token is refused or
 *         the prepared query is gone. Beside a reply, only an error that lasts
 *         is noted
 */
#ifndef HTTPD_XDS_LOOKUP_H
#define HTTPD_XDS_LOOKUP_H

#include "common/ipc/longpoll.h"
#include "httpd/ask/reply.h"
#include "httpd/httpd.h"

/* So many failures in a row, about 4 s, are more than a restart explains. */
#define LOOKUP_FAILURES_LASTING 5

struct lookup {
	struct longpoll poll;
	struct reply *reply; /* a reference, or NULL */
	struct buf error;
	unsigned failures; /* in a row */
	struct buf claim;  /* MARK_PROXY_RIGHTS for the requests, or empty */
};

/* The lookup must be zeroed. */
void lookup_start(
    struct httpd *, struct lookup *, const struct longpoll_kind *, void *arg);
void lookup_deinit(struct httpd *, struct lookup *);
/* Send a request that blocks for at most `wait`. */
void lookup_send(struct httpd *, struct lookup *, enum method,
    const void *request, struct duration wait);
/* Take a reference to a new reply. Returns whether anything has changed. */
bool lookup_set(struct lookup *, struct reply *);
/* Note an error, and ask again later. Returns whether anything has changed. */
bool lookup_fail(struct lookup *, struct slice error);
/* Drop the reply and the error. */
void lookup_forget(struct lookup *);

#endif
