/*
 * Keeps the last bytes of an output, and counts all of them. It limits the
 * output of scripts and the bodies of HTTP responses.
 *
 * Source  docs/consul/config.md 5; Consul keeps a circular buffer
 */
#ifndef HEALTHD_TAIL_H
#define HEALTHD_TAIL_H

#include "common/base/bytes.h"

#define TAIL_LINE_MAX 160

struct tail {
	struct buf bytes; /* at most 2 * max, so that moving is rare */
	size_t max;
	uint64_t total; /* number of all bytes */
};

void tail_init(struct tail *, size_t max);
void tail_deinit(struct tail *);
void tail_put(struct tail *, const void *data, size_t size);
struct slice tail_get(const struct tail *); /* lent until changed */
/* Returns the last line that is not blank, cut to TAIL_LINE_MAX. It is lent
 * too. */
struct slice tail_last_line(const struct tail *);
/* Append the kept bytes, with a remark in front if the beginning is missing. */
void tail_text(const struct tail *, struct buf *out);

#endif
