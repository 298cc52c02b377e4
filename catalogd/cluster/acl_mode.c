/* Tells and announces the ACL mode; see acl_mode.h. */
#include "acl_mode.h"
#include "catalogd/catalogd.h"

enum acl_mode
acl_mode(const struct catalogd *c)
{
	if (!c->daemon->config->keys.acl.enabled)
		return (ACL_MODE_OFF);
	return (c->has_left_legacy_acls ? ACL_MODE_ON : ACL_MODE_LEGACY);
}

enum acl_mode
acl_mode_of(const struct serf_member *m)
{
	struct slice tag = member_tag(m, "acls");

	if (slice_is(tag, "1") || (tag.size == 0 && member_is_newer(m)))
		return (ACL_MODE_ON);
	return (slice_is(tag, "2") ? ACL_MODE_LEGACY : ACL_MODE_OFF);
}

void
acl_mode_announce(struct catalogd *c)
{
	/* If gossipd is down, its replacement is told when it connects. */
	if (acl_mode(c) == ACL_MODE_ON)
		(void)edge_notify(c->daemon->edges[DAEMON_gossipd],
		    METHOD_Serf_ACLsReady, &empty_type, &(struct empty){});
}
