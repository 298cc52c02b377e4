/* Tables of the structs that the daemons of one agent send to each other; see
 * local_types.h. */
#include "local_types.h"

/* clang-format off */
/* The rows of checks mask their flags, which are mostly zero. */
/* NOLINTNEXTLINE(misc-redundant-expression) */
LOCAL_TYPES(TYPE_DEFINE)
/* clang-format on */
