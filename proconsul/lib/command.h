/*
 * What all commands share: flags, usage, the client, the exit status.
 *
 * A command's file has its options (a struct, filled from its flag table), its
 * command_spec, and the work; its function in commands.h hands them to
 * command_main.
 */
#ifndef PROCONSUL_COMMAND_H
#define PROCONSUL_COMMAND_H

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client_options.h"
#include "common/config/today.h"
#include "commands.h"
#include "common/codec/json.h"
#include "say.h"

/* One run of a command. */
struct run {
	const struct command_spec *spec;
	int argc; /* arguments after the flags */
	char **argv;
	struct arena arena;
	struct client *client; /* owned; set by run_connect */
	struct buf why;	       /* of the last failure; emptied by run_fail */
	const char *failure; /* the last `why` that run_fail printed, or NULL */
};

struct command_spec {
	const char *usage; /* "kv get [options] [KEY_OR_PREFIX]" */
	const char *about; /* what it does: one paragraph */
	const struct flag *flags;
	int (*work)(struct run *, const void *options);
	const char
	    *connect_error; /* NULL: "Error connecting to Consul agent" */
	int flag_status;    /* the exit status after a wrong flag; 0 means 1 */
};

/* `options` holds the defaults, and is filled from the flags. */
int command_main(
    const struct command_spec *, int argc, char **argv, void *options);
/* Returns the spec of a command without running it, or NULL for a group. So a
 * command's function must do nothing before command_main(). */
const struct command_spec *command_spec_of(const struct command *);
/* Counts the arguments at the front that are flags of this table (or -h) and
 * their values. For commands that also take flags of `agent`, which follow
 * their own. */
int command_own_flags(const struct flag *, int argc, char **argv);
void command_usage(FILE *, const struct command_spec *);

void run_deinit(struct run *);
/* Set run->client. If the options are wrong, prints why and returns false. */
MUST_CHECK bool run_connect(struct run *, const struct client_options *);
/* Print `text: why`, or only the text if run->why is empty. Returns 1. */
int run_fail(struct run *, const char *format, ...) PRINTF_LIKE(2, 3);
/* Put `text: ` before run->why, or set it if it is empty. Returns false. */
bool run_explain(struct run *, const char *format, ...) PRINTF_LIKE(2, 3);
/* Returns 0, or 1 after printing "Too many arguments (expected 1, got 2)" if
 * there are more than `limit`. */
int run_check_count(const struct run *, int limit);
/* Both return a text that lasts as long as the run; run_keep() frees the buf.
 */
char *run_printf(struct run *, const char *format, ...) PRINTF_LIKE(2, 3);
char *run_keep(struct run *, struct buf *);
/* Returns the text in quotes, as Go's %q prints it. */
char *run_quote(struct run *, const char *);
/* Returns the text as one word of a command that is printed for pasting. */
const char *run_word(struct run *, const char *);
/* Returns the text of a file, or for "-" of standard input, without a byte
 * order mark. On failure NULL, and run->why is set. */
MUST_CHECK const char *run_read_text(struct run *, const char *path);
/* Parse JSON text. On failure NULL, and run->why is set. */
MUST_CHECK const struct json *run_parse(struct run *, struct slice text);
/* GET and parse JSON. On failure NULL, and run->why is set. */
MUST_CHECK const struct json *run_get(struct run *, const struct request *);
/* Like run_get(), but fills in a struct of api_types.h. */
MUST_CHECK enum err run_get_type(struct run *, const struct request *,
    const struct type *, void *out, struct response *);
/* Parse JSON text into a struct. On failure run->why is set. */
MUST_CHECK enum err run_parse_type(
    struct run *, struct slice text, const struct type *, void *out);

/* Returns whether commands take today's side of a row (TODAY_VARIABLE). */
bool command_today(enum today);
/* The same, but without that variable the agent's consul_version decides. */
bool run_today(struct run *, enum today);
/* Judge the flags of today's Consul that the command lacks, and remove those
 * that ask for nothing. Returns false, with run->why, if one is refused. */
MUST_CHECK bool run_take_newer_flags(struct run *, int *argc, char **argv);

#endif
