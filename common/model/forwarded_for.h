/*
 * Writes the address of an HTTP client together with the one that it has
 * claimed in X-Forwarded-For, as in "10.0.0.1 (claims 10.9.0.6)". Commands
 * print this text, and the change log stores it.
 *
 * Tests  tests/common/forwarded_for_test.c
 */
#ifndef COMMON_FORWARDED_FOR_H
#define COMMON_FORWARDED_FOR_H

#include "common/base/arena.h"

/* Returns the text in the arena, or just `address` if `claimed` is empty. */
struct slice forwarded_for_join(
    struct slice address, struct slice claimed, struct arena *);
/* Removes the claim from the end of such a text, and returns its address. The
 * result is empty if the text has no claim. */
struct slice forwarded_for_take(struct slice *text);

#endif
