/*
 * The rights that callers without a token have used on this agent while
 * default_policy is allow. `proconsul acl setup` makes a policy of them.
 *
 * Bounds  a key counts as the first part of its path. After USAGE_MAX different
 *         rights the list is reported as incomplete
 */
#ifndef CATALOGD_ANONYMOUS_USAGE_H
#define CATALOGD_ANONYMOUS_USAGE_H

#include "common/acl/rules.h"
#include "common/ipc/ipc.h"

#define USAGE_MAX 2048

struct catalogd;
struct changes_request;

void anonymous_usage_open(struct catalogd *);
/* Returns whether a judged caller is anonymous under default_policy allow. */
bool anonymous_usage_is_noted(const struct call *);
/* Note a right of such a caller. */
void anonymous_usage_note(struct catalogd *, const struct call *, enum resource,
    struct slice name, enum access);
/* The same for the right to read all rows of a filtered reply. The prefix is
 * for keys. */
void anonymous_usage_note_rows(
    struct catalogd *, const struct call *, struct slice prefix);
/* Note the rights that a stream of changes uses, but for its prefixes. */
void anonymous_usage_note_changes(
    struct catalogd *, const struct call *, const struct changes_request *);

#endif
