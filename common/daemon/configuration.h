/*
 * Asks a reader for the files of the configuration: the launcher, or under
 * systemd `proconsul daemon reader`.
 *
 * Only the reader has to be able to open these files. A daemon connects at its
 * start, and keeps the connection for reloads.
 *
 * Protocol  a request is the daemon's configuration_id(); the answer is a
 *           status byte with a descriptor, whose file holds a copy
 *           (config_copy) or the reason why there is none
 * State     after the id comes a wish; the copy is a configuration_state.
 *           Readers of earlier releases refuse this
 * TLS       after the id come a wish and one or more sets of paths; the copy is
 *           a tls_files_copy() for each. Earlier releases know only one set
 * Files     after the id comes that wish; the copy is a byte of enum
 *           configuration_files, and a digest of the files as a be64
 * Reset     after the id come that wish and an index as a be64; the copy is the
 *           number of reset_file_take(). Only catalogd may ask
 * Find      see finding.h. Only gossipd may ask
 */
#ifndef COMMON_CONFIGURATION_H
#define COMMON_CONFIGURATION_H

#include "common/base/bytes.h"
#include "common/base/err.h"
#include "common/config/config.h"

#define CONFIGURATION_SOCKET		"configuration" /* in the run directory */
#define CONFIGURATION_COPY		'c'
#define CONFIGURATION_REFUSED		'r'
#define CONFIGURATION_OTHER		'o' /* the reader's flags name other files */
#define CONFIGURATION_WATCH_COPY	'C'
#define CONFIGURATION_WATCH_REFUSED	'R'
#define CONFIGURATION_REQUEST_BYTES_MAX (5 * 4096)

/* With this flag before the agent's, healthd reads a configuration_state from
 * standard input, prints why it would refuse it or that it passed, and ends. */
#define CONFIGURATION_CHECK_FLAG   "-check"
#define CONFIGURATION_CHECK_PASSED "passed"

enum configuration_wish {
	CONFIGURATION_TLS,
	CONFIGURATION_TLS_CHECK, /* an empty copy if the files are usable */
	CONFIGURATION_TLS_WATCH, /* answered with a status of its own */
	CONFIGURATION_RESET,
	CONFIGURATION_ACCEPTED, /* the state as it is */
	CONFIGURATION_RELOAD,	/* the state after the files were read anew */
	CONFIGURATION_FILES_WATCH, /* answered like CONFIGURATION_TLS_WATCH */
	CONFIGURATION_FIND,
};

enum configuration_files {
	FILES_ACCEPTED, /* at the last reload */
	FILES_CHANGED,
	FILES_GUARDED, /* changed in a key that decides who is let in */
};

/*
 * The configuration that a reader has accepted last. Keys that need a restart
 * have the values of `base`. That is `files` as well, unless these change a key
 * on which several daemons must agree: then it stays what it was, until the
 * whole agent restarts.
 */
struct configuration_state {
	bool has_files;	    /* false until something is accepted */
	bool is_logged;	    /* the reader has logged the refusal */
	struct slice files; /* config_copy() */
	struct slice base;
	struct slice refusal; /* why the last reload failed, or empty */
	struct slice awaited; /* changed keys that only a launcher uses */
};

/* Returns a hash of the agent's flags that say which files are read. */
uint64_t configuration_id(int argc, char **argv);
/* Connects to the socket at this path. Returns -1 and errno on failure. */
int configuration_connect(const char *path);
/* Waits for the answer. ERR_NOT_FOUND: the reader has another id. ERR_REFUSED:
 * *why is what config_load() would say. */
MUST_CHECK enum err configuration_ask(
    int fd, uint64_t id, struct buf *copy, struct buf *why);

void configuration_state_put(const struct configuration_state *, struct buf *);
/* The result is lent by the bytes. */
struct configuration_state configuration_state_of(struct slice);
/* As config_load_copy(), for a daemon that starts. */
MUST_CHECK struct config *configuration_state_load(
    const struct configuration_state *, int argc, char **argv, struct buf *why);

/* Append a set of paths of TLS files, with tls_min_version, on which it depends
 * whether they are usable. */
void configuration_paths_put(const struct config_tls *, struct buf *);
/* Take the first set off the front of several, and return its bytes. They lend
 * the texts of the struct. */
struct slice configuration_paths_next(struct slice *sets, struct config_tls *);
/* Returns the sets of the ports with these TLS_BIT(), equal ones once. */
struct buf configuration_sets(const struct config *, unsigned uses);
/* Find the copy that belongs to a set. Returns false if `sets` lacks it. */
bool configuration_sets_find(struct slice sets, struct slice copies,
    struct slice set, struct slice *copy);
void configuration_request_put(
    uint64_t id, enum configuration_wish, struct slice sets, struct buf *);
/* As configuration_ask(), for any request. */
MUST_CHECK enum err configuration_request(
    int fd, struct slice request, struct buf *copy, struct buf *why);
/* Send the request of a watch, unless that would block. */
void configuration_watch(int fd, struct slice request);
/* Returns false if its answer has not come; otherwise fills *copy or *why. */
MUST_CHECK bool configuration_watched(
    int fd, struct buf *copy, struct buf *why);

#endif
