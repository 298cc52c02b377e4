/* Tables of the structs of proxy_types.h. */
#include "proxy_types.h"

/* clang-format off */
PROXY_TYPES(TYPE_DEFINE)
/* clang-format on */
