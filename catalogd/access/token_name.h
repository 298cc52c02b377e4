/*
 * The names of tokens: which are valid, and who may learn them.
 *
 * A name says who has made a change, and is often a person's address. So it is
 * shown to fewer callers than the accessor is.
 *
 * Tests  tests/system/acl/token_names_test.py
 */
#ifndef CATALOGD_TOKEN_NAME_H
#define CATALOGD_TOKEN_NAME_H

#include "common/base/bytes.h"

struct acl_token;
struct identity;

/* Returns NULL if a token may have this name, or else words such as "is longer
 * than 128 bytes". The empty name is valid. */
const char *token_name_fault(struct slice);
/* Returns the name of a token if it is valid, or else an empty text. A token
 * that Consul has made may have any name. */
struct slice token_name_of(const struct acl_token *);
/* The same for the token of a caller, which may be NULL. */
struct slice token_name_of_caller(const struct identity *);
/* Returns whether the caller may learn who has changed a key, or something else
 * if the key is empty. This is safe in a worker. It cannot tell the agent's
 * default token from the caller's own, so the request must have WantsNames. */
bool token_name_is_shown(const struct identity *caller, struct slice key);

#endif
