/* Tables of the structs of oidc_types.h. */
#include "oidc_types.h"

/* clang-format off */
OIDC_TYPES(TYPE_DEFINE)
/* clang-format on */
