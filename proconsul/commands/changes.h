/*
 * Following /v1/changes. changes.c has the connections and the program;
 * changes_reader.c joins what the connections bring into one stream, in which
 * no change is repeated, and none is missing unless the servers withhold it.
 */
#ifndef PROCONSUL_CHANGES_H
#define PROCONSUL_CHANGES_H

#include "proconsul/lib/command.h"

/* clang-format off */
#define CHANGES_OPTIONS(F)                                                     \
	F(BOOL, is_batch, "batch", "", false,                                  \
	    "Run the command once for all pending changes, instead of once "   \
	    "for each change.")                                                \
	F(TEXT, filter, "filter", "expression", NULL,                          \
	    "Follow only the objects that match this filter expression.")      \
	F(BOOL, follows, "follow", "", true,                                   \
	    "Go on with live changes. With -follow=false, exit once the "      \
	    "past changes or the current state have been passed on.",          \
	    .initial = "true")                                                 \
	F(TEXT, history, "history", "id", NULL,                                \
	    "When you resume with -index, give the History field of the line from which you took that index. If the servers' data has been replaced since then, as by a snapshot restore, the stream begins with a reset message.")                \
	F(UINT, index, "index", "uint", 0,                                     \
	    "Begin with the changes after this index.")                        \
	F(BOOL, wants_initial, "initial", "", false,                           \
	    "Print the current state first, and then the changes.")            \
	F(LIST, keys, "key", "key", {},                                     \
	    "Follow this key; may be repeated.")                               \
	F(LIST, kinds, "kind", "kind", {},                                  \
	    "Follow changes to this kind of object: kv, service, check, "      \
	    "node, session, query, event, config or intention. May be "        \
	    "repeated.")                                                       \
	F(LIST, nodes, "node", "name", {},                                  \
	    "Follow this node, with its services and checks; may be "          \
	    "repeated.")                                                       \
	F(BOOL, wants_output, "output", "", false,                             \
	    "Also report a change when only the output of a health check has " \
	    "changed.")                                                        \
	F(LIST, prefixes, "prefix", "prefix", {},                           \
	    "Follow the keys with this prefix; may be repeated.")              \
	F(LIST, services, "service", "name", {},                            \
	    "Follow the instances of this service and their health; may be "   \
	    "repeated.")                                                       \
	F(BOOL, uses_shell, "shell", "", true,                                 \
	    "Run the command through the shell set in the SHELL environment "  \
	    "variable.",                                                       \
	    .initial = "true")                                                 \
	F(DURATION, since, "since", "duration", {},                            \
	    "Begin with the changes of this last period, such as 1h, and "     \
	    "name the writer of each change.")
OPTIONS_STRUCT(changes_options, CHANGES_OPTIONS);
/* clang-format on */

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
	struct buf withheld; /* why an old value was withheld, if any was */
	struct buf begun; /* changes before this time are skipped; or empty */
	struct buf kept_since; /* set if the past has begun only after that */
	bool ends_at_ready;    /* read no line after the first `ready` */
	bool has_ended;	       /* for that reason */
	bool has_stalled;      /* and the present connection has said so */
	bool is_in_state;      /* between `initial` or a reset, and `ready` */
	bool wants_ready; /* pass the next `ready` on, even without a state */
};

/* Read the complete lines of `received`. Fails at one that is not of a stream
 * of changes, or with which the agent ends the stream. */
enum err changes_reader_read(struct changes_reader *, struct buf *why);
/* The connection has ended: drop what the next one will bring again. */
void changes_reader_cut(struct changes_reader *);
void changes_reader_deinit(struct changes_reader *);

#endif
