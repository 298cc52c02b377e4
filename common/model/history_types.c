/* Tables of the structs about the past of keys; see history_types.h. */
#include "history_types.h"

/* clang-format off */
HISTORY_TYPES(TYPE_DEFINE)
/* clang-format on */
