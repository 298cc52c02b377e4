/*
 * Recognises an address to join whose port serves something else than gossip.
 * The join then fails with EOF or a timeout, neither of which names the cause.
 *
 * Tests  tests/system/gossip/join_advice_test.py
 */
#ifndef COMMON_JOIN_PORT_H
#define COMMON_JOIN_PORT_H

#include "config.h"

/* Append advice, and return true, if the port has another use by default or in
 * this configuration. */
bool join_port_advise(
    const struct config *, bool is_wan, int port, struct buf *);

#endif
