/*
 * Sets of characters that one position of a pattern matches.
 */
#ifndef COMMON_PATTERN_SET_H
#define COMMON_PATTERN_SET_H

#include "common/base/arena.h"

struct pattern_range {
	int32_t first, last;
};

/* Ranges in the order of adding; pattern_set_tidy() sorts and joins them. */
struct pattern_set {
	struct pattern_range *items; /* lent by an arena */
	size_t count;
	size_t room;
};

void pattern_set_add(
    struct arena *, struct pattern_set *, int32_t first, int32_t last);
void pattern_set_join(
    struct arena *, struct pattern_set *, const struct pattern_set *);
void pattern_set_tidy(struct pattern_set *);
void pattern_set_invert(struct arena *, struct pattern_set *);
/* Add all characters that differ only in case from one in the set. */
void pattern_set_fold(struct arena *, struct pattern_set *);
/* Add all characters of a general category ("L", "Lu") or of "Any"; false if
 * there is no such category. */
bool pattern_set_add_category(
    struct arena *, struct pattern_set *, struct slice name);
/* Returns whether RE2 knows a script, such as "Greek". We have no such sets. */
bool pattern_set_is_script(struct slice name);

/* The set must be tidy. */
bool pattern_set_has(const struct pattern_set *, int32_t rune);

#endif
