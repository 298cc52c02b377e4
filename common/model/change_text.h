/*
 * The text of a stream of changes, made from the replies of Changes.Read.
 *
 * Resuming  an event has an id only where a client may resume: at the last
 *           change of a write, at `ready`, and after a reply without changes.
 *           A part of the state has the id 0, which leads to a reset
 * Readers   may take any unknown kind for a change, and an id for a number. So
 *           only those that ask for progress get more kinds and longer ids
 * Source    HTML Living Standard 9.2, Server-sent events
 * Tests     tests/common/change_text_test.c
 */
#ifndef COMMON_CHANGE_TEXT_H
#define COMMON_CHANGE_TEXT_H

#include "change_types.h"

enum change_format { CHANGE_LINES, CHANGE_EVENTS };

/* Parts the index from the history in the id of an event. */
#define CHANGE_ID_MARK '@'

/* All that decides the text, besides the reply. */
struct change_form {
	enum change_format format;
	bool has_progress;
	bool has_past; /* then `ready` says how far back the past has reached */
	/* False at first, and kept for the next reply: */
	bool is_ready;
	bool is_history_told;
};

/* Append a reply's changes, with `reset` before and `ready` or the position
 * after them where these are due. */
void change_text_reply(
    struct buf *, struct change_form *, const struct changes_reply *);
/* Returns the history of a reply's cursor. If the server names none and has not
 * reset the stream, that is the one `known` before. */
struct slice change_history_after(
    const struct changes_reply *, struct slice known);
/* Append an object of the kind `error` or `stalled`. */
void change_text_trouble(
    struct buf *, enum change_format, const char *kind, struct slice reason);
/* Returns a text that clients skip. */
struct slice change_text_heartbeat(enum change_format);

#endif
