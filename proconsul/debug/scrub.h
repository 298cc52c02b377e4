/*
 * Removes secrets from texts: those that were learnt before, and whatever
 * stands at a place where a secret may be.
 *
 * Memory  secrets and results live in the arena
 */
#ifndef PROCONSUL_SCRUB_H
#define PROCONSUL_SCRUB_H

#include "common/codec/json.h"

#define SCRUB_HIDDEN "[hidden]"

struct text_set {
	struct slice *items;
	size_t count, capacity;
};

struct secrets {
	struct arena *arena; /* lent */
	struct text_set certain, possible, harmless;
};

/* Learn a secret. */
void secrets_add(struct secrets *, struct slice);
/* Learn a text that may be or hold secrets, and each of its longer words. */
void secrets_suspect(struct secrets *, struct slice);
/* Note a text that is shown anyway, so that it is no suspect. */
void secrets_allow(struct secrets *, struct slice);
/* End the learning; this comes before the next two. */
void secrets_seal(struct secrets *);

struct slice scrub_text(const struct secrets *, struct slice);
/* Scrub all texts of a tree in place. */
void scrub_tree(const struct secrets *, struct json *);
/* Returns what an error of a parser says without quoting its input. */
struct slice scrub_parse_error(struct slice);

#endif
