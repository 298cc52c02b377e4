/*
 * Counts the requests that fail because of acl.tokens.default.
 *
 * Tests  tests/cluster/outcomes_test.py
 */
#ifndef HTTPD_CONN_TOKEN_H
#define HTTPD_CONN_TOKEN_H

struct conn;

/* ACLs are on, and the request that is being served has no token of its own. */
void conn_note_tokenless(struct conn *);

#endif
