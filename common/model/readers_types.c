/* Tables of the structs of readers_types.h. */
#include "readers_types.h"

/* clang-format off */
READERS_TYPES(TYPE_DEFINE)
/* clang-format on */
