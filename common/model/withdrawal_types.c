/* Tables of the structs about withdrawals; see withdrawal_types.h. */
#include "withdrawal_types.h"

/* clang-format off */
WITHDRAWAL_TYPES(TYPE_DEFINE)
/* clang-format on */
