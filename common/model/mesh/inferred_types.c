/* Tables of the structs of inferred_types.h. */
#include "inferred_types.h"

/* clang-format off */
INFERRED_TYPES(TYPE_DEFINE)
/* clang-format on */
