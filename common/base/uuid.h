/*
 * UUIDs as text, in lower case.
 *
 * Source  RFC 4122 3
 * Tests   tests/common/text_parts_test.c
 */
#ifndef COMMON_UUID_H
#define COMMON_UUID_H

#include "arena.h"

#define UUID_SIZE      16
#define UUID_TEXT_SIZE 36 /* without a NUL */

void uuid_print(const uint8_t uuid[UUID_SIZE], char out[UUID_TEXT_SIZE + 1]);
/* Returns a random UUID. Like those of hashicorp/go-uuid, it has no bits for
 * the version. */
struct slice uuid_new(struct arena *);
bool uuid_is_valid(struct slice); /* strictly: 8-4-4-4-12 digits */

#endif
