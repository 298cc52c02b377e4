/* The kind of error with which an agent has refused a request. */
#ifndef PROCONSUL_CLIENT_ERROR_H
#define PROCONSUL_CLIENT_ERROR_H

#include "common/model/errors.h"

/* Returns the kind of error in a text that response_why() has made, or
 * ERROR_OTHER for any other text. */
enum error_kind response_error_in(const struct buf *why);

#endif
