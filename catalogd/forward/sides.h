/* What an agent knows of old servers and successors. move.c keeps it. */
#ifndef CATALOGD_SIDES_H
#define CATALOGD_SIDES_H

#include "catalogd/members.h"
#include "common/ipc/longpoll.h"

/* What a client knows of the key at one set of servers. */
struct side {
	struct catalogd *owner; /* lent */
	struct longpoll poll;
	enum { KEY_UNASKED, KEY_FAILED, KEY_DENIED, KEY_READ } state;
	struct buf said; /* the session that locks the key, or the failure */
};

struct move {
	struct members servers; /* of both sets, as gossipd reports them */
	struct buf id;		/* of the successors' log; empty without them */
	long count;
	struct side sides[2];
	struct buf tag; /* as gossipd knows it */
};

bool sides_is_successor(const struct serf_member *);
/* Does a server have this log, with or without the setting `successor`? */
bool sides_has_log(const struct serf_member *, struct slice id);
/* Is it a successor, or has it been one? */
bool sides_is_new(const struct move *, const struct serf_member *);
/* Returns why a client may not send a call yet, or an empty text. If the cause
 * is a pause, *until becomes the call's deadline. */
struct slice sides_obstacle(
    struct move *, struct call *, struct instant *until);
/* Returns a live old server (0) or successor (1), or an empty text. */
struct slice sides_server(struct move *, long side, struct arena *);

#endif
