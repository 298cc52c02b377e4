/*
 * The lines of one reply to a reader of changes.
 *
 * A reader's view has the things that are selected, match the filter, and may
 * be read with the token. Applied in order, the lines keep a copy of that view
 * exact: a thing that leaves it is told as deleted.
 *
 * A reader that does not get the past values of a key (access/past.h) is told
 * only the values that the key has had since the stream began.
 *
 * Time  a batch ends after about a millisecond of work, even if it is empty
 */
#ifndef CATALOGD_CHANGES_BATCH_H
#define CATALOGD_CHANGES_BATCH_H

#include "catalogd/access/past.h"
#include "cursor.h"
#include "selection.h"

struct batch {
	const struct call *call;     /* lent; for the rights */
	const struct state *present; /* lent */
	struct wall now;
	enum past_scope past;
	struct selection selection;
	bool needs_list_right; /* acl.enable_key_list_policy */
	bool wants_names;      /* from the request */
	bool wants_writers;    /* likewise */
	struct buf lines;      /* struct change_line, with texts in the arena */
	/* private to batch.c */
	struct buf json;
	size_t size;
	size_t cost;
};

void batch_deinit(struct batch *);
/* Add the next things of a state, or the next changes of the log, and move the
 * cursor behind them. */
void batch_add_state(struct batch *, const struct state *, struct cursor *);
void batch_add_changes(struct batch *, struct cursor *);

#endif
