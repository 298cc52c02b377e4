/* Tables of the structs of `proconsul top`; see load_types.h. */
#include "load_types.h"

/* clang-format off */
LOAD_TYPES(TYPE_DEFINE)
/* clang-format on */
