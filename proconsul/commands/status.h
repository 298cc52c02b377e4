/*
 * `status`: status.c gets the facts, from the run directory or through the HTTP
 * API, and status_print.c shows them.
 */
#ifndef PROCONSUL_STATUS_H
#define PROCONSUL_STATUS_H

#include "common/model/status_types.h"

struct run;

/* Returns a text of another agent without control characters; "-" if empty. */
struct slice status_safe(struct arena *, struct slice);
void status_print(struct arena *, const struct agent_status *);
/* For a command that has failed for lack of a leader: add the cause to
 * run->why, if the agent tells it. */
void status_explain_no_leader(struct run *);

#endif
