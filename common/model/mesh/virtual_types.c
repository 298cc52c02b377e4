/* Tables of the structs of virtual_types.h. */
#include "virtual_types.h"

/* clang-format off */
VIRTUAL_TYPES(TYPE_DEFINE)
/* clang-format on */
