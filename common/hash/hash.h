/*
 * SipHash-2-4, for tables whose keys strangers choose: without knowing the seed
 * they cannot make keys collide. It is not taken from libcrypto, which most
 * daemons do not load (digest.h).
 *
 * Source  Aumasson and Bernstein, "SipHash: a fast short-input PRF"
 */
#ifndef COMMON_HASH_H
#define COMMON_HASH_H

#include "common/base/bytes.h"

uint64_t hash_seed(void); /* random; fatal() if the kernel has none */
uint64_t hash_bytes(uint64_t seed, struct slice);
/* Like hash_bytes(), with all 128 bits of SipHash's key. */
uint64_t hash_keyed(const uint64_t key[2], struct slice);

#endif
