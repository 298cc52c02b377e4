/*
 * Plays a daemon that an attacker has taken over. This program is started under
 * the name of a daemon and runs the same daemon_main(), so it has that daemon's
 * user and sandbox. Then it reads commands from the FIFO DATA_DIR.NAME.attacks,
 * one attack per line, and answers each with a line in DATA_DIR.NAME.verdicts:
 * `ATTACK held` or `ATTACK BROKEN why`. If seccomp forbids a system call, the
 * program ends instead, and the log names the call. tests/e2e/taken_over.bats
 * sends the commands.
 */
#ifndef TESTS_E2E_HOSTILE_HOSTILE_H
#define TESTS_E2E_HOSTILE_HOSTILE_H

#include "common/daemon/daemon.h"
#include "common/ipc/ipc_frame.h"

/* Returns NULL if everything was refused that must be; otherwise a text that
 * says what was not. `argument` is the rest of the command line. */
typedef const char *attack_fn(struct daemon *, const char *argument);

struct attack {
	const char *name;
	attack_fn *play;
};

extern const struct attack edge_attacks[]; /* each ends with a NULL name */
extern const struct attack sandbox_attacks[];

/* Sleeps without nanosleep(), which seccomp allows only raftd. */
void rest(unsigned ms);

/* --- A connection to an edge, without nanomsg. --- */

struct wire {
	int fd;
	uint64_t epoch, peer_epoch, last_id;
	struct buf in;
};

enum heard {
	HEARD_NOTHING, /* before the timeout */
	HEARD_ANSWER,
	HEARD_REFUSAL,
	HEARD_END, /* the connection was closed */
};

/* Connect and greet; false if the connection is refused. */
bool wire_open(struct wire *, const struct daemon *, enum daemon_id edge);
void wire_close(struct wire *);
/* Exchange HELLO; false if there is no answer. */
bool wire_hello(struct wire *);
/* Send raw bytes, a message of the transport, or a batch of frames. False if
 * the other end has closed the connection. */
bool wire_put(struct wire *, struct slice bytes);
bool wire_message(struct wire *, struct slice);
bool wire_batch(struct wire *, struct slice frames);
/* Append the frame of a call with a deadline of five seconds; returns its
 * id. */
uint64_t call_put(
    struct wire *, struct buf *frames, enum method, struct slice body);
/* Wait for the answer to this call. */
enum heard wire_hear(struct wire *, uint64_t id, int timeout_ms);
/* Does the other side close the connection within this time? */
bool wire_ends(struct wire *, int timeout_ms);

#endif
