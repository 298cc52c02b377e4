/* Replaces libc functions that nanomsg calls, so that a message from catalogd
 * costs one wake-up; see common/ipc/ipc_direct.h. */
#include "common/ipc/ipc_direct.h"

DIRECT_REPLACE_LIBC
