/*
 * Keeps the change log (core/changelog/changelog.h) within the settings of
 * `history`.
 *
 * If the history is turned off, streams still need the latest changes. These
 * are then kept for a minute, and stay out of snapshots.
 */
#ifndef CATALOGD_RETENTION_H
#define CATALOGD_RETENTION_H

#include "catalogd/core/changelog/changelog_records.h"

struct catalogd;

void retention_open(struct catalogd *);
/* Search again for excluded keys that have a past. */
void retention_search_again(struct catalogd *);
/* Note the entry that fsm_apply() has just applied. */
void retention_note(struct catalogd *, struct slice entry);
bool retention_has_history(const struct catalogd *);
/* The snapshot with this index has replaced the state: go on with its change
 * log, or start a new one. */
void retention_loaded(
    struct catalogd *, struct changelog_loader *, uint64_t index);
/* End of turn, after the waiting readers were served: free old changes. */
void retention_turn(struct catalogd *);

#endif
