/* What a daemon takes over from the metrics page of its predecessor. */
#ifndef COMMON_METRICS_PAST_H
#define COMMON_METRICS_PAST_H

/* Count this start as a restart if metrics_open() has found a page, begin the
 * record of crashes (crashes.h), and have the report of a crash kept in the
 * page. This reads what the predecessor wrote, so call it inside the sandbox. */
void metrics_past_take(void);

#endif
