/* Tables of discovery chains and the defaults of proxies; see chain_types.h. */
#include "chain_types.h"

/* clang-format off */
CHAIN_TYPES(TYPE_DEFINE)
TYPE_DEFINE_BOXED(defaults_response, defaults_response, DEFAULTS_RESPONSE, NULL, NULL)
/* clang-format on */
