/*
 * The facts for `proconsul why` that come from the pages in the run directory.
 * httpd adds them for its caller, and the command itself for root.
 */
#ifndef COMMON_WHY_PAGES_H
#define COMMON_WHY_PAGES_H

#include "common/model/why_types.h"

/* Set the state of dnsd, which anybody can find out. If agent->sees_agent, also
 * set that of healthd, the refused reload, and the troubles of proxies. */
void why_add_daemons(struct why_agent *, struct arena *, const char *run_dir);

#endif
