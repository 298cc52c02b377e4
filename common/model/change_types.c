/* Tables of the structs of Changes.Read; see change_types.h. */
#include "change_types.h"

/* clang-format off */
CHANGE_TYPES(TYPE_DEFINE)
/* clang-format on */
