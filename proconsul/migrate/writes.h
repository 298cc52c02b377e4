/*
 * Tells writes that went straight to the source from what its leader does by
 * itself. If the index of a list has passed that of the copy, we compare the
 * list with the target's. A row that has changed at the source, or is gone
 * there, is a lost write unless the list's excuse explains it.
 *
 * writes.c          the table of lists, and the comparison
 * writes_excuses.c  the changes that are no writes
 */
#ifndef PROCONSUL_WRITES_H
#define PROCONSUL_WRITES_H

#include "migrate.h"

/* One check of all lists. */
struct writes {
	struct migration *m; /* lent */
	struct buf lost;     /* lines that name the rows of the current list */
	struct buf agents;   /* sorted slices: the nodes that have an agent */
	struct buf ended; /* slices: sessions that have ended by themselves */
};

/* A row that has changed at the source since the copy. */
struct change {
	const struct json *source; /* NULL if it is gone there */
	const struct json *target; /* NULL if the target lacks it */
	struct slice node;	   /* of a row of the catalog */
};

/* Returns whether the change needs no write to explain it. */
typedef bool excuse_fn(struct writes *, const struct change *);

excuse_fn writes_excuse_key, writes_excuse_session, writes_excuse_query,
    writes_excuse_catalog, writes_excuse_token, writes_excuse_root,
    writes_excuse_ca_config;

/* Add the nodes that have an agent now to w->agents. */
void writes_find_agents(struct writes *);
/* Returns whether the row's CreateIndex or ModifyIndex is after the copy. */
bool writes_is_later(struct writes *, const struct json *, const char *field);
/* Returns a field that is a string or a number, or else an empty text. */
struct slice writes_field(const struct json *, const char *field);

#endif
