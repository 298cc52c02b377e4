/* Tables of the structs of served_types.h. */
#include "served_types.h"

/* clang-format off */
SERVED_TYPES(TYPE_DEFINE)
/* clang-format on */
