/* Tables of the structs that the daemons of one agent send to each other; see
 * local_types.h. */
#include "local_types.h"

LOCAL_TYPES(TYPE_DEFINE)
