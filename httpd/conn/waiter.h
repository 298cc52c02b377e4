/* A connection's place among those that wait for a question
 * (httpd/ask/question.h). */
#ifndef HTTPD_WAITER_H
#define HTTPD_WAITER_H

#include <sys/queue.h>

#include <ev.h>

#include "common/base/clock.h"
#include "httpd/core/gather.h"

struct waiter {
	TAILQ_ENTRY(waiter) link;
	struct question *question;   /* NULL while it waits for nothing */
	ev_timer patience;	     /* of a blocking read */
	struct instant joined_at;    /* its present question */
	struct gather_sender sender; /* of heartbeats */
};

#endif
