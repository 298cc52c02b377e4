/*
 * Error texts that carry an HTTP status.
 *
 * httpd answers a refused request with the error text, and normally derives the
 * status from the kind of error (errors.h). The agent's own methods do the work
 * of Consul's HTTP handlers, which also answer 400 and 404. To choose the
 * status, such a method begins its text with the byte 1 and the three digits of
 * the status. These texts never leave the machine.
 */
#ifndef COMMON_STATUS_H
#define COMMON_STATUS_H

#include "ipc.h"

/* Like call_fail_text(), with an HTTP status. */
void call_fail_status(struct call *, int status, struct slice text);
/* Remove the status from the front of the text and return it, or `otherwise` if
 * the text has none. */
int status_take(struct slice *text, int otherwise);

#endif
