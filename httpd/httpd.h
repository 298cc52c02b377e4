/*
 * httpd: the HTTP API, the web page, and xDS for Envoy.
 *
 * httpd parses untrusted input, and leaves each token for catalogd to judge.
 * With Connect, it decides intentions for local proxies, and holds the private
 * keys of local services. Reads are answered from memory while the generation
 * page says that nothing in the answer has changed.
 */
#ifndef HTTPD_HTTPD_H
#define HTTPD_HTTPD_H

#include "common/daemon/daemon.h"
#include "common/daemon/accept_pause.h"
#include "common/ipc/genpage.h"
#include "httpd/conn/budget.h"
#include "httpd/xds/xds.h"
#include "policy.h"
#include "respond.h"

struct agent_cache;
struct answers;
struct asking;
struct conns;
struct leaves;
struct listener;
struct readers;
struct readiness;
struct request_metrics;
struct monitors;
struct routes;
struct streams;
struct ui;

#define HTTPD_READ_BYTES (64 * 1024)

struct httpd {
	struct daemon *daemon; /* lent */
	struct genpage *page;  /* NULL until catalogd has made it */
	struct routes *routes;
	struct answers *answers;
	ev_timer aging; /* of `answers` */
	struct asking *asking;
	bool lacks_room; /* large replies wait until answers are sent */
	struct agent_cache *agent_cache;
	struct readiness *readiness;
	struct leaves *leaves; /* NULL when Connect and xDS are off */
	struct listener *listeners;
	struct conns *conns;
	struct request_metrics *request_metrics;
	struct monitors *monitors;
	struct streams *streams;
	struct readers *readers; /* NULL when they are not recorded */
	struct ui *ui;		 /* NULL when it is off */
	struct gzip *gzip;
	struct policy policy;
	struct budget budget;
	struct xds xds;
	struct accept_pause lull;
	unsigned cpu_count;   /* of this host */
	struct arena arena;   /* of the request that is being handled */
	struct buf scratch;   /* for a key or a body, until the next use */
	uint64_t turn;	      /* counts turns of the loop */
	bool is_pretty;	      /* all JSON, as with -dev */
	uint8_t *read_buffer; /* owned; HTTPD_READ_BYTES */
	int64_t date_seconds; /* of `date` */
	char date[DATE_BYTES + 1];
};

/* Returns the current time for a Date header; lent. */
const char *httpd_date(struct httpd *);
struct edge *httpd_catalogd(const struct httpd *);
/* Start a timer, also if it runs already. */
void httpd_timer_set(const struct httpd *, ev_timer *, struct duration);
/* Shorten a time for which an answer is used without asking the servers, which
 * judge its token. */
struct duration httpd_within_token_ttl(const struct httpd *, struct duration);

#endif
