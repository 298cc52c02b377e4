/* The tables of the structs in raft_types.h. */
#include "raft_types.h"

RAFT_TYPES(TYPE_DEFINE)
