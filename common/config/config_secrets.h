/*
 * Keeps the secrets of the configuration from the daemons that do not use them.
 *
 * The agent's tokens, the secrets of enrollment and the private key of
 * Connect's authority are for catalogd, and the tokens of services, checks and
 * watches for healthd. Other daemons get a stand-in for each, which changes
 * when the secret does, so that a reload can report it. A file that mentions
 * tokens, enroll or ca_config travels as a tree, which also leaves its comments
 * behind. No daemon gets the credentials in a line of cloud auto-join.
 *
 * Tests  tests/common/config_secrets_test.c
 */
#ifndef COMMON_CONFIG_SECRETS_H
#define COMMON_CONFIG_SECRETS_H

#include "common/base/wiring.h"
#include "common/codec/json.h"

/* The beginning of each stand-in. */
#define CONFIG_WITHHELD "<withheld>"

/* Append the tree of one file, as config_tree_read() made it, for a daemon. */
void config_secrets_pack(const struct json *, enum daemon_id, struct buf *);
/* Read it back. The reader fails if the bytes are damaged. */
struct json *config_secrets_unpack(struct reader *, struct arena *);

/* Appends the short names of the secrets of the configuration that this daemon
 * is given, separated by ", ". */
void config_secrets_names_put(enum daemon_id, struct buf *);

#endif
