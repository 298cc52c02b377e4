/*
 * Sends requests to an agent by HTTP or DNS, and reads and checks the answers.
 *
 * Errors  any failure ends the program
 */
#ifndef TESTS_BENCH_EXCHANGE_H
#define TESTS_BENCH_EXCHANGE_H

#include "common/base/bytes.h"

/* Returns a socket that is connected to the usual port of an IPv4 address. */
int exchange_dial(const char *address, bool is_dns);
/* Append what one read() gives. Returns false at the end of the input. */
bool exchange_read(int fd, struct buf *in);
void exchange_send(int fd, struct slice request);
/* Replace the contents of the buffer with the next answer. */
void exchange_receive(int fd, bool is_dns, struct buf *answer);
/* The answer must be a success, and have `words` exactly `wanted` times. */
void exchange_check(
    struct slice answer, bool is_dns, const char *words, size_t wanted);

#endif
