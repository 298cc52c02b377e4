/* Every struct type, for fuzz targets to choose from. */
#ifndef TESTS_FUZZ_TYPES_LIST_H
#define TESTS_FUZZ_TYPES_LIST_H

#include "common/model/acl_types.h"
#include "common/model/ca_types.h"
#include "common/model/chain_types.h"
#include "common/model/change_types.h"
#include "common/model/compare_types.h"
#include "common/model/view_types.h"
#include "common/model/local_types.h"
#include "common/model/enroll_types.h"
#include "common/model/safeguard_types.h"
#include "common/model/shared_types.h"
#include "common/model/status_types.h"
#include "common/model/why_types.h"
#include "common/model/withdrawal_types.h"

static const struct type *const types_list[] = {
#define X(name, rows, go_name) &name##_type,
	RPC_MAP_TYPES(X) CA_TYPES(X) RPC_BARE_TYPES(X) LOCAL_TYPES(X)
	    CHANGE_TYPES(X) ACL_TYPES(X) CHAIN_TYPES(X) STATUS_TYPES(X)
		VIEW_TYPES(X) WHY_TYPES(X) WITHDRAWAL_TYPES(X) COMPARE_TYPES(X)
		    SAFEGUARD_TYPES(X) ENROLL_TYPES(X) SHARED_TYPES(X)
#undef X
};

/* Choose a type by the first two bytes of *in, and remove them; NULL if there
 * are fewer. */
static inline const struct type *
types_pick(struct slice *in)
{
	size_t number;

	if (in->size < 2)
		return (NULL);
	number = (size_t)in->data[0] << 8 | in->data[1];
	*in = slice_tail(*in, 2);
	return (
	    types_list[number % (sizeof(types_list) / sizeof(types_list[0]))]);
}

#endif
