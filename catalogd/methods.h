/*
 * The tables that lead from a method to its code. They name every feature, so
 * only main.c refers to them. It lends them to dispatch.c and read.c, which
 * thus do not depend on the features that call them.
 */
#ifndef CATALOGD_METHODS_H
#define CATALOGD_METHODS_H

#include "catalogd/acl/rule.h"
#include "catalogd/read/view.h"

/* The view of a method, and the offsets of the fields that all its requests and
 * replies have. */
struct read_row {
	view_fn *look;
	size_t reply_size;
	size_t options; /* in the request */
	size_t meta;	/* in the reply */
};

/* Each table has METHOD_COUNT rows. */
struct methods {
	call_fn *const *handlers;     /* NULL if no daemon may call it here */
	rule_fn *const *rules;	      /* NULL for ANYONE */
	const struct read_row *reads; /* for on_read() */
};

extern const struct methods catalogd_methods;

#endif
