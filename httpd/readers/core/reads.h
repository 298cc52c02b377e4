/*
 * The table of who reads which key, folder or service at this agent.
 *
 * A row is in one of three states. It is waiting while its blocking read or its
 * stream is open. It is away from the answer to a blocking read until the same
 * caller asks again. Each watcher has such a row of its own, so that a program
 * that lags is not hidden by another with the same address. Besides, one
 * finished row has the last answer that a caller got for a name.
 *
 * An answer may lie unread in a socket. So a watcher's row also has a receipt,
 * which is the answer that its last request has shown it to hold.
 *
 * Limits  waiting rows end with their connections. The other two states each
 *	   have a bound, so a finished read never displaces a watcher. If a
 *	   state is full, the token with the most rows in it loses its oldest
 * Memory  a token is kept only as a hash with a secret seed
 * Time    rows expire when others are added, and before they are listed
 * Tests   tests/httpd/reads_test.c
 */
#ifndef HTTPD_READS_H
#define HTTPD_READS_H

#include <bsd/sys/queue.h>

#include "common/base/arena.h"
#include "common/base/clock.h"

#define READS_FINISHED_MAX 10000
#define READS_AWAY_MAX	   20000
#define READS_FINISHED_TTL SECONDS(24 * 3600)
/* Spring blocks on its folders in turn, for 55 seconds each. */
#define READS_AWAY_TTL SECONDS(300)
/* A longer key is recorded as the folder that its first bytes name. */
#define READS_NAME_BYTES_MAX 256
#define READS_TEXT_BYTES_MAX 80 /* of the other texts */

enum read_kind {
	READ_KEY,
	READ_FOLDER,
	READ_SERVICE, /* with an empty name: all services */
};

enum read_state {
	READ_WAITING,
	READ_AWAY,
	READ_FINISHED,
};

/* Who reads what. All texts are lent. */
struct read_source {
	enum read_kind kind;
	bool is_narrow; /* it selects a part of what the name has */
	bool is_stream;
	bool is_tokenless;
	struct slice name;
	struct slice address; /* 4 or 16 bytes, or none */
	struct slice claim;   /* from X-Forwarded-For */
	struct slice program; /* User-Agent */
	struct slice token;
};

/* What a reader has been sent. */
struct read_result {
	uint64_t index;	  /* 0: not known */
	bool is_absent;	  /* the answer was 404 */
	bool is_filtered; /* ACLs have left something out */
	bool is_sent;	  /* by this agent; otherwise the index is a claim */
	bool has_hung_up; /* in the wait that followed */
	bool is_refused;  /* the request that followed has got a 403 */
};

struct read_row;

/* The rows of one connection or stream. It is zeroed at first. */
struct visitor {
	LIST_HEAD(, read_row) open; /* of its present request */
	LIST_HEAD(, read_row) away; /* the newest first */
	struct instant answered;    /* when it last got an away row */
};

struct reads;

struct reads *reads_new(uint64_t seed, size_t finished_max, size_t away_max);
/* All visitors must have left. */
void reads_free(struct reads *);

/* Record a read that did not block, and was answered at once. */
void reads_note(struct reads *, const struct read_source *, struct read_result,
    struct instant now);
/* Add a name to the visitor's present request. `index` is the one after which
 * it asks for changes, or 0 if it does not. */
void reads_begin(struct reads *, struct visitor *, const struct read_source *,
    uint64_t index, struct instant now);
/* End the present request, if there is one. The result is NULL if the request
 * has failed, which leaves a known watcher as it was, and records no other. */
void reads_end(struct reads *, struct visitor *, const struct read_result *,
    struct instant now);
/* Like reads_end() without a result, for a request that ACLs have refused. */
void reads_refuse(struct reads *, struct visitor *, struct instant now);
/* Note how far a stream has been written; index 0 if that is not known. */
void reads_advance(struct visitor *, struct read_result, struct instant now);
/* The connection has closed, or the stream has ended. */
void reads_leave(struct reads *, struct visitor *, struct instant now);

/* Rows that differ only in their age. */
struct read_entry {
	struct read_source source; /* without the token */
	struct read_result result;
	struct read_result receipt; /* of a watcher */
	enum read_state state;
	bool is_held; /* it is away, and its connection is open */
	size_t count;
	struct duration age; /* of the youngest */
	struct duration
	    stay; /* the shortest time of watching without a break */
};

struct read_list {
	struct read_entry *entries; /* by state: away, waiting, finished */
	size_t count;
	uint64_t dropped;    /* rows that had no room, since the start */
	bool lacks_watchers; /* one of these may still watch the name */
};

/* Returns the rows that concern a name; texts are lent until the table changes.
 * A key is also read through the folders above it, and a folder through the
 * keys and folders in it. A finished row is left out if its caller watches. */
struct read_list reads_list(struct reads *, enum read_kind, struct slice name,
    struct instant now, struct arena *);

#endif
