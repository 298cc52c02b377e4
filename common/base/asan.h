/*
 * Tells AddressSanitizer which bytes of our own allocators are not in use.
 * In other builds ASAN_IS_ON is 0, and the other macros do nothing.
 *
 * Tests  tests/common/asan_test.c
 */
#ifndef COMMON_ASAN_H
#define COMMON_ASAN_H

/* gcc has the first macro. clang, which builds the fuzzers, has the second. */
#if defined(__SANITIZE_ADDRESS__)
#define ASAN_IS_ON 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define ASAN_IS_ON 1
#endif
#endif

#ifdef ASAN_IS_ON
#include <sanitizer/asan_interface.h>
#define ASAN_FORBID(memory, size) __asan_poison_memory_region(memory, size)
#define ASAN_ALLOW(memory, size)  __asan_unpoison_memory_region(memory, size)
#else
#define ASAN_IS_ON		  0
#define ASAN_FORBID(memory, size) ((void)0)
#define ASAN_ALLOW(memory, size)  ((void)0)
#endif

#endif
