/*
 * Splits "host:port" and "[host]:port".
 *
 * Source  Go's net.SplitHostPort
 * Tests   tests/common/text_parts_test.c
 */
#ifndef COMMON_HOST_PORT_H
#define COMMON_HOST_PORT_H

#include "bytes.h"

struct host_and_port {
	struct slice host; /* lent by the text; without brackets */
	struct slice port; /* lent by the text */
	const char *fault; /* NULL, or Go's words for what is wrong */
};

/* Split a text at its last colon. Both parts may be any text, or empty. They
 * are set even if there is a fault, for callers that take "::1:80". Returns
 * false, with a fault, only if there is no colon. */
bool host_port_split(struct slice text, struct host_and_port *);

#endif
