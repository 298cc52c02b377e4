/*
 * The `lock` command, which runs a program while it holds a lock or a semaphore
 * in the key/value store.
 *
 * A lock is a key that one session holds. A semaphore admits several holders.
 * It is a key with their list, and a key for each contender below the same
 * prefix. A contender is a session that holds the semaphore or waits for it.
 * Both are laid out as Consul's client library does it, so that its users and
 * ours exclude each other.
 *
 *	lock.c            runs the program
 *	lock_session.c    keeps the session alive during every request
 *	lock_key.c        the layout of a lock
 *	lock_semaphore.c  the layout of a semaphore
 *
 * Source  hashicorp/consul/api, lock.go and semaphore.go, as observed
 */
#ifndef PROCONSUL_LOCK_H
#define PROCONSUL_LOCK_H

#include "common/base/clock.h"
#include "proconsul/lib/command.h"

#define LOCK_FLAGS	0x2ddccbc058a50c18
#define SEMAPHORE_FLAGS 0xe0f69a2baa414de0
#define LOCK_KEY	".lock"
#define LOCK_TTL	"15s"
#define LOCK_WAIT_MS	15000 /* of each blocking query */

struct lock {
	struct run *run; /* lent; run->why tells what failed */
	const char *prefix;
	const char *key;	 /* PREFIX/.lock */
	const char *name;	 /* of the session */
	int64_t limit;		 /* holders; more than 1: a semaphore */
	struct duration timeout; /* 0: wait for ever */
	int signals;
	/* The end of the session deletes its keys, and delays no later holder. */
	bool is_fleeting;
	unsigned status;      /* of the last answer; 0 if there was none */
	bool is_stopped;      /* a signal asked to end */
	const char *session;  /* NULL: none */
	struct arena scratch; /* of one request to the store */
	struct arena renewal_arena;
	struct call *renewal; /* owned; NULL: none under way */
	struct instant renew_at;
	struct instant unanswered; /* the first such renewal; 0: none */
};

/* The result of an attempt to acquire the lock. */
enum lock_outcome {
	LOCK_HELD,
	LOCK_GIVEN_UP, /* asked to end, or time is up */
	LOCK_FAILED,   /* run->why */
};

/* --- lock_session.c --- */

enum err lock_session_create(struct lock *);
void lock_session_destroy(struct lock *);
/* Wait for a call (NULL: none) until a time, renewing the session meanwhile.
 * Signals set is_stopped. Returns when something has happened; call again. */
void lock_wait(struct lock *, const struct call *, struct instant until);
/* Send a request and wait for the answer. A signal ends the wait with
 * ERR_TIMEOUT, unless `is_patient`. It is repeated if the connection breaks. */
enum err lock_ask(
    struct lock *, const struct request *, bool is_patient, struct response *);
/* Let a read block on this index, unless it is 0. */
void lock_block(struct request *, uint64_t index);
/* Returns whether renewals have had no answer for so long that the session may
 * end. The agent's port takes requests even while httpd stays away. */
bool lock_is_unheard(const struct lock *);
/* Wait for this duration; false if a signal asked us to end meanwhile. */
bool lock_sleep(struct lock *, struct duration);
/* Sets *wait_ms to the time that the next blocking query may take; false when
 * time is up. */
bool lock_time_left(
    const struct lock *, struct instant start, bool is_first, int64_t *wait_ms);
/* Send a PUT or DELETE; *is_written is its answer, true or false. */
enum err lock_write(struct lock *, const struct request *, bool *is_written);
/* Put `what: ` before the reason in run->why, unless `err` is ERR_TIMEOUT,
 * which means that the caller has given up. Returns `err`. */
enum err lock_explain(struct lock *, enum err err, const char *what);

/* --- lock_key.c and lock_semaphore.c, which have the same functions. --- */

enum lock_outcome lock_key_acquire(struct lock *);
/* Make the request that tells whether we still hold the lock. */
void lock_key_watch(
    struct lock *, struct arena *, uint64_t index, struct request *);
bool lock_key_is_held(struct lock *, struct arena *, const struct response *);
enum err lock_key_release(struct lock *);
/* Remove the key if nobody uses the lock; ERR_EXISTS if somebody does. */
enum err lock_key_remove(struct lock *);

enum lock_outcome lock_semaphore_acquire(struct lock *);
void lock_semaphore_watch(
    struct lock *, struct arena *, uint64_t index, struct request *);
bool lock_semaphore_is_held(
    struct lock *, struct arena *, const struct response *);
enum err lock_semaphore_release(struct lock *);
enum err lock_semaphore_remove(struct lock *);

#endif
