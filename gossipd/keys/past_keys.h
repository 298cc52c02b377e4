/*
 * Remembers every gossip key that a data directory has had, so that a removed
 * one is not taken for new if the configuration still names it. With -dev
 * nothing is remembered, so no key counts as new.
 *
 * Format  the file KEYRING.past holds a BLAKE2b-256 digest for each key
 * Tests   tests/system/gossip/gossip_keys_test.py
 */
#ifndef GOSSIPD_PAST_KEYS_H
#define GOSSIPD_PAST_KEYS_H

#include "keyring.h"

/* Is the key certain to be new? No key is if the file lacks one of the keyring:
 * then another program has written the keyring, and may have removed any. */
bool past_keys_is_new(
    const char *keyring_path, const struct keyring *, struct slice key);
/* Remember `key`, unless it is empty, and those of the keyring. A failure is
 * logged; it makes no key of this keyring look new. */
void past_keys_add(
    const char *keyring_path, const struct keyring *, struct slice key);

/* The three steps of past_keys_add(). Any thread may take the second, which
 * returns 0 or an errno for the third. */
void past_keys_put(
    const struct keyring *, struct slice key, struct buf *digests);
int past_keys_write(const char *keyring_path, struct slice digests);
void past_keys_report(const char *keyring_path, int error);

#endif
