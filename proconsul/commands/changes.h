/*
 * Following /v1/changes. changes.c has the connections and the program;
 * changes_reader.c joins what the connections bring into one stream, in which
 * no change is missing or repeated.
 */
#ifndef PROCONSUL_CHANGES_H
#define PROCONSUL_CHANGES_H

#include "proconsul/lib/command.h"

struct changes_options {
	struct client_options client;
	struct flag_list services, nodes, keys, prefixes, kinds;
	const char *filter;  /* NULL: none */
	const char *history; /* of the index; NULL: unknown */
	uint64_t index;
	bool has_index;
	bool wants_initial;
	bool wants_output;
	bool is_batch;
	bool uses_shell;
};

/* Run the command with a struct changes_options. Returns its exit status. */
int changes_work(struct run *, const void *options);

/* --- changes_reader.c --- */

struct changes_reader {
	struct buf received; /* the caller appends what a connection brings */
	struct buf write;    /* lines of a write whose end has not come yet */
	struct buf lines;    /* the result, which the caller empties */
	struct buf last_id;  /* Last-Event-ID of the next connection, if any */
	struct buf history;  /* to which that index belongs, if known */
	struct buf stall;    /* the reason, while the stream is stalled */
	bool is_in_state;    /* between `initial` or a reset, and `ready` */
	bool wants_ready; /* pass the next `ready` on, even without a state */
};

/* Read the complete lines of `received`. Fails at one that is not of a stream
 * of changes, or with which the agent ends the stream. */
MUST_CHECK enum err changes_reader_read(
    struct changes_reader *, struct buf *why);
/* The connection has ended: drop what the next one will bring again. */
void changes_reader_cut(struct changes_reader *);
void changes_reader_deinit(struct changes_reader *);

#endif
