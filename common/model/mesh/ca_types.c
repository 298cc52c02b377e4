/* Tables of the structs of the certificate authority; see ca_types.h. */
#include "ca_types.h"

CA_TYPES(TYPE_DEFINE)
