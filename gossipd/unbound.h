/*
 * Finds advertised addresses on which nothing listens. Only addresses of this
 * machine are judged: any other may lead here through NAT, and if it does not,
 * the other agents report that they cannot reach us.
 *
 * Tests  tests/system/status/conditions_test.py
 */
#ifndef GOSSIPD_UNBOUND_H
#define GOSSIPD_UNBOUND_H

struct config;

/* Raise a condition for each such address. Call this before the sandbox forbids
 * binding. */
void unbound_check(const struct config *);

#endif
