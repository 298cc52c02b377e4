/*
 * Runs the short-lived children that check input for a parent: the files of
 * TLS, and the definitions of services and checks.
 *
 * Time   A child is limited by the CPU time that it uses, because input that is
 *        hostile needs much of that, while a starved machine only takes longer.
 * Tests  tests/cluster/hosts_test.py
 */
#ifndef PROCONSUL_CHECKER_H
#define PROCONSUL_CHECKER_H

#include "common/base/bytes.h"
#include "common/base/err.h"

/* Runs in the child, and writes its verdict to the descriptor `out`. */
typedef void checker_fn(const void *input, int out);

/* Runs a child and appends its verdict. If it gives none, the result is false,
 * and `why` gets the text "NAME has failed" with the cause. */
MUST_CHECK bool checker_run(const char *name, checker_fn *check,
    const void *input, struct buf *verdict, struct buf *why);

#endif
