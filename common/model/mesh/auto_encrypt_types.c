/* The table of AutoEncrypt.Sign's reply; see auto_encrypt_types.h. */
#include "auto_encrypt_types.h"

/* clang-format off */
TYPE_DEFINE(signed_response, SIGNED_RESPONSE, "SignedResponse")
/* clang-format on */
