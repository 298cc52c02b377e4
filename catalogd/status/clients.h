/*
 * Warns at a server of clients whose settings differ from its own. A client
 * with weaker ACLs is named for as long as that lasts. Sites give clients other
 * DNS settings on purpose, so those count only for an hour after this server
 * has seen them change.
 *
 * Time   clients_judge() visits every member once if ACLs are on
 * Tests  tests/system/status/settings_comparison_test.py
 */
#ifndef CATALOGD_STATUS_CLIENTS_H
#define CATALOGD_STATUS_CLIENTS_H

#include "catalogd/cluster/members.h"
#include "common/config/client_tags.h"
#include "common/model/status_types.h"

#define CLIENTS_NAMED_MAX 10 /* for ACLs, and again for DNS */

struct call;
struct catalogd;

/* The latest changes of DNS settings, in a ring that starts as zeros. */
struct client_changes {
	struct client_change {
		const struct member *member; /* lent, or NULL */
		enum client_tag tag;
		int64_t uptime_s;
	} items[CLIENTS_NAMED_MAX];
	size_t next;
};

/* Call this with news of a member, before that is stored. */
void clients_note(
    struct client_changes *, struct catalogd *, const struct serf_member *);
/* Only the nodes that the caller may read count. NULL may read all. */
void clients_judge(const struct client_changes *, struct catalogd *,
    const struct call *, struct agent_status *, struct arena *);

#endif
