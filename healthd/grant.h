/*
 * Keeps a change within what catalogd has granted to its caller.
 *
 * Rights go by the names of services, but requests give IDs, which only healthd
 * can look up. So a handler lists the names that its change touches. If one is
 * not granted, it changes nothing and replies with the list; catalogd judges
 * that, and asks again. No other call changes a definition between check and
 * change (change_queue.h), and after a reload the check is repeated. So an ID
 * cannot get another name between them.
 *
 * Source  docs/consul/acl.md 5.1
 * Tests   tests/e2e/acl_agent.bats, tests/compat/acl_agent.py
 */
#ifndef HEALTHD_GRANT_H
#define HEALTHD_GRANT_H

#include "common/ipc/ipc.h"
#include "healthd/core/local.h"

struct grant {
	struct call *call;	   /* lent */
	const struct local *local; /* lent */
	bool is_judged;
	struct slice_list granted;
	bool is_refused;	  /* the answer to grant_ask() was no */
	struct slice_list needed; /* in the call's arena */
	struct slice hint;	  /* ends the error about an unknown ID */
};

/* The grant of a request with the rows AGENT_GRANT. */
#define GRANT(call, local, q) \
	((struct grant){      \
	    call, local, (q)->is_judged, (q)->granted, (q)->is_refused })

/* List what registering a service touches, apart from its checks: its name, a
 * proxy's destination, and the service that it replaces. */
void grant_need_service(struct grant *, const struct service_definition *);
/* List the owners of these checks' IDs. */
void grant_need_checks(struct grant *, const struct arrivals *);
/* Returns whether all listed names are granted. */
bool grant_is_complete(const struct grant *);
/* The same, but answers the call if they are not. */
[[nodiscard]] bool grant_suffices(struct grant *);

/* The same for a change to one service or check. As in Consul, an unknown ID
 * is an error if ACLs are on. */
[[nodiscard]] bool grant_has_service(struct grant, struct slice id);
[[nodiscard]] bool grant_has_check(struct grant, struct slice id);
/* The same for registering a check on its own. */
[[nodiscard]] bool grant_has_new_check(
    struct grant, const struct health_check *);
/* The same for one name of a service. */
[[nodiscard]] bool grant_has_name(struct grant, struct slice name);

enum grant_answer {
	GRANT_YES,
	GRANT_NO,
	GRANT_ASKED, /* the call is answered, and catalogd will repeat it */
};

/* Find out whether the token may write a service, without refusing the call if
 * it may not. A call can ask about only one name. */
[[nodiscard]] enum grant_answer grant_ask(struct grant, struct slice name);

#endif
