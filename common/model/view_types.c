/* Tables of the structs of views; see view_types.h. */
#include "view_types.h"

/* clang-format off */
VIEW_TYPES(TYPE_DEFINE)
/* clang-format on */
