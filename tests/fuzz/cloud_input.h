/*
 * Gives the fuzzers of cloud providers their variables and files from the
 * input, so that they read none of the machine's own.
 *
 * Input  the fuzzer's own part; then settings of the form NAME=VALUE, each
 *        after a form feed. NAME is a variable, the path of a file, or `line`
 *        for the line of cloud auto-join. The home folder is `~`.
 */
#ifndef TESTS_FUZZ_CLOUD_INPUT_H
#define TESTS_FUZZ_CLOUD_INPUT_H

#include "gossipd/finder/finder.h"

/* Keeps the settings of an input, and returns the fuzzer's own part. */
struct slice cloud_input_begin(struct slice input);
/* Runs a provider's NAME_prepare(), which makes no request, on the settings. */
void cloud_input_prepare(void *(*prepare)(struct lookup *));
/* Checks the reason and the addresses of a look-up, and frees it. */
void cloud_input_finish(struct lookup *, bool has_succeeded);

/* These stand in for the functions of finder.h. */
const char *cloud_input_variable(struct lookup *, const char *name);
const char *cloud_input_home_file(struct lookup *, const char *name);
bool cloud_input_file(struct lookup *, const char *path, struct slice *);

/* A fuzzer defines these with the three above, since fuzz.mk looks for
 * replaced functions only in the fuzzer's own file. */
const char *__wrap_lookup_variable(struct lookup *, const char *);
const char *__wrap_lookup_home_file(struct lookup *, const char *);
bool __wrap_lookup_file(struct lookup *, const char *, struct slice *);

#endif
