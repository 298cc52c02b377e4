/* Tells a clone from a renamed node; see node_id_holder.h. */
#include "node_id_holder.h"

bool
node_id_holder_keeps_id(const struct holding *h)
{
	bool is_member = h->newcomer != MEMBER_NONE;

	/* The end of a former name or of a clone must not touch the holder. */
	if (h->newcomer == MEMBER_FAILED || h->newcomer == MEMBER_LEFT)
		return (true);
	if (h->is_same_address)
		return (false);
	switch (h->holder) {
	case MEMBER_ALIVE:
	case MEMBER_LEAVING:
		return (true);
	case MEMBER_FAILED:
		return (h->is_restarting && h->is_healthy);
	case MEMBER_NONE:
		/* Users may rename the nodes that they have registered. */
		return (is_member && h->may_be_unreported && h->is_healthy);
	default:
		return (false);
	}
}
