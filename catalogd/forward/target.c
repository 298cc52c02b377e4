/* Where a request must be answered; see target.h. */
#include "catalogd/catalogd.h"
#include "target.h"

static enum where
where_of(enum method method)
{
	static const struct {
		enum method method;
		enum where where;
	} rows[] = {
		{ METHOD_Catalog_ListDatacenters, ANYWHERE },
		{ METHOD_Status_Leader, ANYWHERE },
		{ METHOD_Status_Peers, ANYWHERE },
		{ METHOD_Status_Ping, ANYWHERE },
		/* These only change a timer of the leader. */
		{ METHOD_Session_Renew, AT_LEADER },
		{ METHOD_Shared_Update, AT_LEADER },
		/* Only the leader runs the checks of shared instances. */
		{ METHOD_Health_SharedResults, AT_LEADER },
		/* Only the leader replicates. */
		{ METHOD_ACL_ReplicationStatus, AT_LEADER },
	};

	for (size_t i = 0; i < COUNT_OF(rows); i++)
		if (rows[i].method == method)
			return (rows[i].where);
	return (BY_KIND);
}

void
targets_init(struct catalogd *c)
{
	for (unsigned i = 0; i < METHOD_COUNT; i++) {
		const struct type *type = method_rows[i].request;
		size_t stale = type_offset(type, KIND_BOOL, "AllowStale");
		const char *target = i == METHOD_FederationState_Get
					 ? "TargetDatacenter"
					 : "Datacenter";

		c->forwarding.methods[i] = (struct forward_method){
			.datacenter = type_offset(type, KIND_STR, target),
			.options = stale == SIZE_MAX
				       ? SIZE_MAX
				       : stale - offsetof(struct query_options,
						     allow_stale),
		};
	}
}

static const void *
field_at(const void *request, size_t offset)
{
	return (offset == SIZE_MAX ? NULL : (const char *)request + offset);
}

struct target
target_of(const struct catalogd *c, enum method method, const void *request)
{
	const struct forward_method *offsets = &c->forwarding.methods[method];
	const struct slice *name = field_at(request, offsets->datacenter);
	struct target t = { .where = where_of(method),
		.datacenter = name != NULL ? *name : SLICE(""),
		.options = field_at(request, offsets->options) };

	t.remote = router_is_remote(c, t.datacenter) ? t.datacenter : SLICE("");
	return (t);
}

bool
target_is_beyond_followers(const struct target *t)
{
	return (t->remote.size > 0 ||
		(t->where != ANYWHERE &&
		    (t->options == NULL || !t->options->allow_stale)));
}

bool
target_may_block(const struct target *t)
{
	return (t->options != NULL && (t->options->min_query_index != 0 ||
					  t->options->max_query_time.ns != 0));
}
