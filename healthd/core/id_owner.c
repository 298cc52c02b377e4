/* Whose an entry of the agent's own table is; see id_owner.h. */
#include "id_owner.h"

/* A forwarded request must have the same result at every server, so it never
 * reaches what a file or a local program has registered at one of them. `s` is
 * nullptr for a check of the node. */
static enum id_owner_kind
owner_for_remote(const struct local_service *s, enum source source,
    const struct agent_sender *sender)
{
	if (source == SOURCE_FILE || (s != nullptr && s->is_from_local))
		return (
		    sender->is_forwarded ? ID_OWNER_BARRED : ID_OWNER_FOREIGN);
	if (s == nullptr || !s->is_from_remote)
		return (ID_OWNER_UNCLEAR);
	return (slice_equal(s->caller, sender->address) ? ID_OWNER_CALLER
							: ID_OWNER_FOREIGN);
}

/* A check has the origin of its service. */
struct id_owner
id_owner_of(const struct local *l, const struct agent_sender *sender,
    bool is_check, struct slice id)
{
	const struct local_check *c =
	    is_check ? local_check_find(l, id) : nullptr;
	const struct local_service *s =
	    local_service_find(l, c != nullptr ? c->check.service_id : id);
	struct id_owner owner = { ID_OWNER_CALLER };

	if (slice_equal(sender->node, SHARED_NODE))
		return ((struct id_owner){ .kind = ID_OWNER_BARRED });
	if (c == nullptr && (is_check || s == nullptr))
		return ((struct id_owner){ .kind = ID_OWNER_NONE });
	if (s != nullptr)
		owner.name = s->service.service;
	/* httpd has refused the request if it names any other node. */
	if (sender->is_remote && sender->node.size == 0)
		owner.kind = owner_for_remote(
		    s, s != nullptr ? s->source : c->source, sender);
	return (owner);
}
