/*
 * Passes let tokens share cached answers, so that a thousand tokens that read
 * the same thing do not need a thousand copies of it.
 *
 * A read has a scope (common/ipc/scope.h). If the caller may read all of it,
 * catalogd adds the stamp GEN_PASS. The answer is then cached without its
 * token, and the token gets a pass for the scope, which is an empty answer in
 * the same cache. Only a token with a pass is given such an answer. A pass
 * ends when its token, a policy or a role changes, and when its token expires.
 *
 * Tests  tests/system/acl/judge_test.py
 */
#ifndef HTTPD_PASS_H
#define HTTPD_PASS_H

#include "question.h"

/* Returns whether the token of this request has a pass for its scope. */
bool pass_is_held(
    struct httpd *, enum method, const void *request, struct slice token);
/* Note the pass that came with the answer to this request. */
void pass_add(const struct question *, const void *request, struct slice token);
/* Returns whether a pass came with the answer. */
bool pass_has_come(const struct question *);

#endif
