/*
 * Treats a text in PEM as a set of certificates. Two certificates are the same
 * if their DER is. Other blocks are ignored.
 *
 * Tests  tests/catalogd/trust_test.c
 */
#ifndef COMMON_PEM_SET_H
#define COMMON_PEM_SET_H

#include "common/base/bytes.h"

bool pem_set_has(struct slice set, struct slice der);
/* Returns whether a certificate is in both sets. */
bool pem_set_meets(struct slice one, struct slice other);
/* Append the certificates of `more` that are not in `except`, nor in the set
 * already. */
void pem_set_add(struct buf *set, struct slice more, struct slice except);

#endif
