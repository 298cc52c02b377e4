/*
 * Error texts that say more than their words: an HTTP status, or that a call
 * was turned away.
 *
 * httpd answers a refused request with the error text and status 500 (403 for
 * ACL errors). The methods of the agent itself replace Consul's HTTP handlers,
 * which also answer 400 and 404: then the text begins with byte 1 and the three
 * digits of the status. Such texts never leave the machine.
 */
#ifndef COMMON_STATUS_H
#define COMMON_STATUS_H

#include "ipc.h"

/* Like call_fail_text(), with an HTTP status. */
void call_fail_status(struct call *, int status, struct slice text);
/* Remove the status from the front of the text and return it, or `otherwise` if
 * the text has none. */
int status_take(struct slice *text, int otherwise);

/* The error with which a server turns a call of another agent away, unread. Its
 * end makes Consul's agents try another server. */
#define TURNED_AWAY_FORMAT "server %s" TURNED_AWAY_WORDS "%s" TURNED_AWAY_END
#define TURNED_AWAY_WORDS  " takes no calls, as "
#define TURNED_AWAY_END	   ": No cluster leader"

#endif
