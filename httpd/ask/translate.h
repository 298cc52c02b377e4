/*
 * translate_wan_addrs: nodes and services of other datacenters are shown with
 * their WAN addresses.
 *
 * Source  docs/consul/datacenters.md 7
 * Tests   tests/system/gossip/datacenters_test.py
 */
#ifndef HTTPD_TRANSLATE_H
#define HTTPD_TRANSLATE_H

#include "ask.h"

/* Change the addresses in the decoded reply of a method, if it comes from
 * another datacenter. For views with VIEW_TRANSLATE; safe in a worker. */
void translate_reply(
    const struct view *, struct slice own_datacenter, enum method, void *reply);

#endif
