/*
 * Lists the agents of all datacenters as targets for Prometheus. An agent that
 * has failed stays a target, so that its alert goes on.
 *
 * Tests  tests/system/enroll/enroll_datacenter_test.py
 */
#ifndef PROCONSUL_ENROLL_SCRAPED_H
#define PROCONSUL_ENROLL_SCRAPED_H

#include "proconsul/init/init.h"

/* Returns the list for targets_plan(), or NULL with run->why set. A datacenter
 * that does not answer keeps its targets of `former`, the file's old text. */
const struct json *scraped_list(const struct init *, const char *former);

#endif
