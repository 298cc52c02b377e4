/* Tables of the structs of topology_types.h. */
#include "topology_types.h"

/* clang-format off */
TOPOLOGY_TYPES(TYPE_DEFINE)
/* clang-format on */
