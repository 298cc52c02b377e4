/*
 * Hides secrets in output: tells by a name whether its value is secret, and
 * replaces secrets in texts with "hidden".
 *
 * Source  Consul runtime.go, isSecret and cleanRetryJoin. This also hides
 *	   passwords, quoted values, and Authorization and Cookie headers
 */
#ifndef COMMON_SECRET_H
#define COMMON_SECRET_H

#include "common/base/bytes.h"

#define SECRET_HIDDEN "hidden"

/* Is the value of this name ("api_key", "X-Auth-Token") a secret? */
bool secret_is_named(struct slice name);
/* For retry_join: append fields like "provider=aws region=x
 * secret_access_key=y", separated by one blank, with their secrets hidden. Text
 * without fields stays unchanged. */
void secret_put_fields(struct buf *, struct slice text);
/* Append a URL, with its user and password and the secrets of its query
 * hidden. */
void secret_put_url(struct buf *, struct slice url);

/* Compare in a time that depends only on the sizes. */
bool secret_equal(struct slice, struct slice);
/* As buf_deinit(), but overwrite the bytes first. */
void secret_wipe(struct buf *);

#endif
