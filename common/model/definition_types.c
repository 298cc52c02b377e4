/* The tables of the structs in definition_types.h. */
#include "definition_types.h"

/* clang-format off */
/* The rows of checks mask their flags, which are mostly zero. */
/* NOLINTNEXTLINE(misc-redundant-expression) */
DEFINITION_TYPES(TYPE_DEFINE)
/* clang-format on */
