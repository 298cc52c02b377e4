/* Results that helpers send to healthd. */
#ifndef HEALTHD_RESULT_H
#define HEALTHD_RESULT_H

#include "health_types.h"

/* Blocks until the result is sent; healthd reads promptly. */
void result_send(int healthd, const struct probe_result *);
/* Returns whether this errno means that this machine lacks a resource. Errors
 * that a target or a definition can cause must not count, or a dead service
 * would keep passing. */
bool result_is_starved(int error);
/* Returns this process's limit of open files, or 0 if it is unknown. */
uint64_t result_files_max(void);
/* Send RUN_STARVED for a check after such an error. Its exit code is this
 * process's limit of open files, if that was reached, or else minus the errno.
 */
void result_send_starved(int healthd, const struct probe_request *, int error);
/* Returns the words for such a negative exit code. */
const char *result_shortage_text(int64_t exit_code);

#endif
