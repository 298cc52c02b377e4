/* Results that helpers send to healthd. */
#ifndef HEALTHD_RESULT_H
#define HEALTHD_RESULT_H

#include "health_types.h"

/* The exit code of RUN_STARVED is the helper's limit of open files, if that was
 * reached, or minus an errno, or one of these. */
#define STARVED_BY_QUEUE 0	 /* the queue to the helper is full */
#define STARVED_BY_FORK	 (-4096) /* the runner cannot fork a prober */

/* Blocks until the result is sent; healthd reads promptly. */
void result_send(int healthd, const struct probe_result *);
/* Returns whether this errno means that this machine lacks a resource. Errors
 * that a target or a definition can cause must not count, or a dead service
 * would keep passing. */
bool result_is_starved(int error);
/* Returns this process's limit of open files, or 0 if it is unknown. */
uint64_t result_files_max(void);
/* Send RUN_STARVED for a check after such an error. */
void result_send_starved(
    int healthd, const struct probe_request *, int error, struct slice output);
/* Returns whether this exit code of RUN_STARVED concerns only our own helper.
 * Any other shortage hits the services of this machine too. */
bool result_is_own_shortage(int64_t exit_code);
/* Returns the words for a negative exit code of RUN_STARVED. */
const char *result_shortage_text(int64_t exit_code);
/* Append the helper's name, and the words for any exit code of RUN_STARVED. */
void result_put_shortage(int64_t exit_code, bool is_script, struct buf *);

#endif
