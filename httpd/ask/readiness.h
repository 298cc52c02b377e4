/*
 * Tells a load balancer whether this agent is of use: GET /v1/status/ready.
 *
 * While somebody asks, httpd probes with a Views.Check without buckets. Only a
 * leader answers that, and it needs no right. So one rule serves servers and
 * clients, and it also catches a server that hears its leader but cannot call
 * it. catalogd fails the probe while it lacks healthd (catalogd/dispatch.c).
 *
 * A balancer moves only new requests. So an agent that stays unready ends the
 * watches that have come through a proxy, and would otherwise wait here in
 * vain. It goes by its own verdict, because nginx asks only when it has a new
 * request.
 *
 * Time    requests are answered from memory. Only those that come before the
 *         first probe has ended wait, for a second at most
 * Source  docs/reference/http.md
 * Tests   tests/system/http/ready_test.py, tests/system/http/cut_off_test.py
 */
#ifndef HTTPD_READINESS_H
#define HTTPD_READINESS_H

struct httpd;
struct request;

struct readiness *readiness_new(struct httpd *);
/* Answer with 200 or 503, and without a body. */
void readiness_serve(struct readiness *, struct request *);

#endif
