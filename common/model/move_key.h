/*
 * What `proconsul migrate` and client agents tell each other. A stage is
 * "ID/COUNT": the successors' log ID, and the number of moves so far. If that
 * is odd, the successors are the clients' home.
 *
 * The key  holds a stage. While a session locks it at their home, clients hold
 *          their writes. Only the release of that lock raises the count, so one
 *          Raft log decides between a move and the end of a pause
 * The tag  of a client has its stage and a word: the session, once no write is
 *          under way, or else MOVE_READY if it can read the key on both sides
 */
#ifndef COMMON_MOVE_KEY_H
#define COMMON_MOVE_KEY_H

#define MOVE_KEY   "proconsul/move"
#define MOVE_TAG   "move"
#define MOVE_READY "ready"
/* With these in place of "consul" and "log_id", other servers ignore one. */
#define MOVE_ROLE   "successor"
#define MOVE_ID_TAG "next_log_id"

#endif
