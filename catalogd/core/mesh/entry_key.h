/*
 * The private key of an inline-certificate, and its placeholder ACL_HIDDEN.
 *
 * People also paste one file with both parts into Certificate. So a Certificate
 * that has a key is shown with only its certificates.
 *
 * Tests  tests/system/mesh/private_keys_test.py
 */
#ifndef CATALOGD_ENTRY_KEY_H
#define CATALOGD_ENTRY_KEY_H

#include "common/base/arena.h"

struct config_entry;

/* Put the placeholder in place of the key. Returns false, and changes nothing,
 * if the entry is of another kind. */
bool entry_key_hide(struct config_entry *, struct arena *);
/* Returns whether the entry has the placeholder. */
bool entry_key_is_hidden(const struct config_entry *);
/* Give an entry with the placeholder the key of the stored one, which may be
 * NULL and lends its texts. Returns false unless both have the same
 * certificates. */
bool entry_key_restore(
    struct config_entry *, const struct config_entry *stored, struct arena *);

#endif
