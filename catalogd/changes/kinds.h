/*
 * The kinds of things that a stream of changes tells of, one row each: how they
 * are named, selected and shown.
 */
#ifndef CATALOGD_CHANGES_KINDS_H
#define CATALOGD_CHANGES_KINDS_H

#include "catalogd/core/store/state.h"
#include "common/acl/rules.h"
#include "common/ipc/ipc.h"

#define CHANGE_KIND_COUNT 9

/* The ways to ask for a thing. */
enum selector {
	BY_KIND,
	BY_SERVICE,
	BY_NODE,
	BY_PREFIX,
	BY_KEY,
	SELECTOR_COUNT
};

/* The names of a thing, lent by its row. Those that it lacks are empty. */
struct names {
	struct slice node;
	struct slice service;
	struct slice service_id;
	struct slice check_id;
	struct slice key;
	struct slice id;
	struct slice name;
};

struct change_kind {
	const char *name;
	enum table table;
	enum resource resource; /* of the ACL rules that cover it */
	const struct type *type;
	struct names (*names)(const struct row *);
	/* Fill in an object of `type` as the thing's endpoint shows it. Returns
	 * false if the caller may not read the thing. */
	bool (*show)(const struct call *, const struct row *, struct arena *,
	    void *object);
	/* The order in which each selector finds its things, or ORDER_COUNT. */
	enum order orders[SELECTOR_COUNT];
};

/* The present state is told in this order, so a thing follows those that it
 * refers to. */
extern const struct change_kind change_kinds[CHANGE_KIND_COUNT];

/* Both return a position in change_kinds, or CHANGE_KIND_COUNT. */
size_t change_kind_named(struct slice);
size_t change_kind_of(enum table);

#endif
