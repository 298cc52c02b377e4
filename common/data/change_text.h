/*
 * The text of a stream of changes, made from the replies of Changes.Read.
 *
 * Resuming  an event has an id only where a client may resume: at the last
 *           change of a write, and at `ready`. A part of the state has the id
 *           0, which leads to a reset
 * Source    HTML Living Standard 9.2, Server-sent events
 * Tests     tests/common/change_text_test.c
 */
#ifndef COMMON_CHANGE_TEXT_H
#define COMMON_CHANGE_TEXT_H

#include "change_types.h"

enum change_format { CHANGE_LINES, CHANGE_EVENTS };

/* Append a reply's changes, with `reset` before and `ready` after them where
 * these are due. *is_ready is false at first, and kept for the next reply. */
void change_text_reply(struct buf *, enum change_format,
    const struct changes_reply *, bool *is_ready);
/* Append the last object of a stream that cannot go on. */
void change_text_error(struct buf *, enum change_format, struct slice reason);
/* Returns a text that clients skip. */
struct slice change_text_heartbeat(enum change_format);

#endif
