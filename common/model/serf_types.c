/* The tables of the structs in serf_types.h. */
#include "serf_types.h"

SERF_TYPES(TYPE_DEFINE)
