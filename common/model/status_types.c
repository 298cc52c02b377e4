/* Tables of the structs of `proconsul status`; see status_types.h. */
#include "status_types.h"

/* clang-format off */
STATUS_TYPES(TYPE_DEFINE)
/* clang-format on */
