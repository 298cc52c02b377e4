/* Tables of the structs of dataplane_types.h. */
#include "dataplane_types.h"

/* clang-format off */
DATAPLANE_TYPES(TYPE_DEFINE)
/* clang-format on */
