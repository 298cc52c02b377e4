/* One change as a reader sees it, and its JSON (docs/use/changes.md). */
#ifndef CATALOGD_CHANGES_LINE_H
#define CATALOGD_CHANGES_LINE_H

#include "kinds.h"

struct line {
	const struct change_kind *kind;
	uint64_t index;
	struct wall time;
	struct names names;
	struct slice accessor, token_name; /* of the writer; may be empty */
	struct slice address, claimed;	   /* likewise */
	const void *old, *new;		   /* of the kind's type, or NULL */
	bool lacks_old;		  /* the old value of a key is erased */
	const char *old_withheld; /* why the reader does not get it, or NULL */
	bool is_initial;
	bool has_more; /* the same write has another line */
};

void line_print(const struct line *, struct buf *);

#endif
