/*
 * The capabilities that setcap(8) has given to a program.
 *
 * Source  capabilities(7), "Safety checking for capability-dumb binaries"
 */
#ifndef COMMON_FILE_CAPABILITIES_H
#define COMMON_FILE_CAPABILITIES_H

#include <stdint.h>

/* Returns the capabilities, one bit each, that must be in the bounding set for
 * execve() of this file to succeed. Returns 0 if the file cannot be
 * examined. */
uint64_t file_capabilities_needed(const char *path);

#endif
