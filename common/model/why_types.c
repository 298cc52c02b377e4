/* Tables of the structs of /v1/internal/why/; see why_types.h. */
#include "why_types.h"

/* clang-format off */
WHY_TYPES(TYPE_DEFINE)
/* clang-format on */
