/* What an agent knows of old servers and successors. move.c keeps it. */
#ifndef CATALOGD_SIDES_H
#define CATALOGD_SIDES_H

#include "catalogd/cluster/members.h"
#include "catalogd/forward/core/mover.h"
#include "common/ipc/longpoll.h"

/* A client's watch of the key at one set of servers. */
struct key_watch {
	struct catalogd *owner; /* lent */
	enum move_side side;
	struct longpoll poll;
};

struct move {
	struct members servers; /* of both sets, as gossipd reports them */
	struct mover mover;
	struct key_watch watches[MOVE_SIDES];
	struct buf tag;	   /* the last one that a gossipd was sent */
	bool is_tag_stale; /* that gossipd has ended, and the next has no tag */
};

bool sides_is_successor(const struct serf_member *);
/* Does a server have this log, with or without the setting `successor`? */
bool sides_has_log(const struct serf_member *, struct slice id);
/* Returns a server's set. A successor stays one when it drops the setting. */
enum move_side sides_of(const struct move *, const struct serf_member *);
/* Sums up the servers for the core, after a change of this member. */
struct mover_pool sides_pool(const struct move *, const struct serf_member *);
/* Returns why a client may not send a call yet, or an empty text. If the cause
 * is a pause, *until becomes the call's deadline. */
struct slice sides_obstacle(
    struct move *, struct call *, struct instant *until);
/* Returns the address of a random live server of a set, or an empty text. */
struct slice sides_server(struct move *, enum move_side, struct arena *);

#endif
