/*
 * Writes a list of pairs in its order, whatever their keys hold now. It takes
 * batches (kv_batch.h), but writes the same keys and prints the same lines as
 * one PUT for each pair would, which is what Consul's `kv import` sends.
 *
 * Tests  tests/system/kv/kv_import_test.py
 */
#ifndef PROCONSUL_KV_OVERWRITE_H
#define PROCONSUL_KV_OVERWRITE_H

#include "common/model/api_types.h"
#include "proconsul/lib/command.h"

/* Print each key that is written. Returns false after printing why it has
 * stopped. Nothing is written if a key begins with a slash. */
[[nodiscard]] bool kv_overwrite(struct run *, struct api_kv_pairs);

#endif
