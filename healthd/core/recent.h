/*
 * Remembers for an hour which IDs a caller has used, each with the name of its
 * service. If the notes need too much memory, the oldest go first.
 *
 * Ownership  all texts are copied
 * Tests      tests/healthd/id_owner_test.c
 */
#ifndef HEALTHD_RECENT_H
#define HEALTHD_RECENT_H

#include <sys/queue.h>

#include "common/base/clock.h"
#include "table.h"

#define RECENT_TIME	 SECONDS(3600)
#define RECENT_BYTES_MAX (1024 * 1024)

/* A service or a check, as one caller names it. */
struct recent_key {
	struct slice caller; /* its IP address, or empty for a local caller */
	bool is_check;
	struct slice id;
};

struct recent {
	struct table by_key;
	TAILQ_HEAD(, recent_note) by_age; /* owned; the oldest first */
	size_t size;
};

void recent_init(struct recent *);
void recent_deinit(struct recent *);
void recent_add(
    struct recent *, struct recent_key, struct slice name, struct instant now);
void recent_forget(struct recent *, struct recent_key);
/* Returns whether there is a note. Its name is lent until the next change. */
bool recent_find(const struct recent *, struct recent_key, struct instant now,
    struct slice *name);

#endif
