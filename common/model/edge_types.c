/* The tables of the structs in edge_types.h. */
#include "edge_types.h"

EDGE_TYPES(TYPE_DEFINE)
