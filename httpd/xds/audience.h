/*
 * An audience is a group of streams that may see the same facts. They share
 * those facts, and what is built from them.
 *
 * The streams of a private audience have one token. Those of a shared audience
 * have different tokens, and catalogd has said of each that it may read all
 * that the audience covers. httpd has no right of its own, so it borrows one of
 * these tokens for each request.
 *
 * Ownership  audiences count their references
 * Threads    only the main one
 * Tests      tests/system/mesh/xds_rights_test.py
 */
#ifndef HTTPD_XDS_AUDIENCE_H
#define HTTPD_XDS_AUDIENCE_H

#include "httpd/httpd.h"

struct audience;

/* The audiences of one stream. */
enum reach {
	REACH_CATALOG, /* may read all services and nodes */
	REACH_SERVICE, /* also act as one service, and read its intentions */
	REACH_TOKEN,   /* act as one service with one token */
	REACH_LEAF,    /* act as one service */
	REACH_COUNT,
};

/* The place of a stream in one audience. Zeros stand for none. */
struct lender {
	TAILQ_ENTRY(lender) link;
	struct audience *audience; /* a reference */
	struct slice token;	   /* lent by the stream */
	LIST_HEAD(, loan) loans;
};

/* The use of a stream's token for one fact. */
struct loan {
	LIST_ENTRY(loan) link;
	bool is_listed;
	struct lender *lender; /* NULL while there is none */
	/* Called when the lender has left, or a first one has come. The loan
	 * has ended by then. It must not call functions of this file. */
	void (*ended)(void *arg);
	void *arg;
};

/* --- For builds. --- */

struct audience *audience_hold(struct audience *); /* returns its argument */
void audience_release(struct audience *);	   /* both accept NULL */
/* Returns a number above 0 that no other audience ever has. */
uint64_t audience_id(const struct audience *);
bool audience_is_shared(const struct audience *);
/* Returns the REACH_CATALOG audience of these streams, lent by the argument. */
struct audience *audience_widest(struct audience *);
/* Returns whether the audience may follow the fact or the endpoints with this
 * key. A private audience may follow any. */
bool audience_covers(const struct audience *, struct slice key);

/* --- For admissions. --- */

/* Move a stream to the audiences that these bits of enum proxy_right earn it.
 * Where they do not suffice, the audience is a private one. */
void audiences_join(struct httpd *, struct lender[REACH_COUNT],
    struct slice token, struct slice identity, uint64_t rights);
void audiences_leave(struct lender[REACH_COUNT]);

/* --- For facts. --- */

/* Says with which token a fact is requested. */
struct credentials {
	struct audience *lenders; /* a shared audience, or NULL */
	struct slice token;	  /* if that is NULL */
};

/* Returns the credentials that most streams share for a key which the audience
 * covers. They are lent by the audience. */
struct credentials audience_credentials(struct audience *, struct slice key);
/* Keep the present lender, or find one. Returns false if there is none. */
bool loan_take(struct loan *, struct audience *);
/* End the loan, and make all streams with its token the last choice. */
void loan_reject(struct loan *);
void loan_end(struct loan *);

#endif
