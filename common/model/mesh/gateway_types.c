/* Tables of the structs about gateways; see gateway_types.h. */
#include "gateway_types.h"

/* clang-format off */
GATEWAY_TYPES(TYPE_DEFINE)
/* clang-format on */
