/* How the checks of this folder fail. */
#ifndef CATALOGD_REFUSE_H
#define CATALOGD_REFUSE_H

#include "common/base/bytes.h"

/* Append a reason as printf would. The value is false. */
#define REFUSE(why, ...) (buf_printf(why, __VA_ARGS__), false)

#endif
