/* Tables of the structs about limits and floors; see safeguard_types.h. */
#include "safeguard_types.h"

/* clang-format off */
SAFEGUARD_TYPES(TYPE_DEFINE)
/* clang-format on */
