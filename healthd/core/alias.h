/*
 * Alias checks, which have the worst status of the checks of another service
 * and of its node.
 *
 * Source  docs/consul/config.md 5; Consul agent/checks/alias.go, processChecks
 */
#ifndef HEALTHD_ALIAS_H
#define HEALTHD_ALIAS_H

#include "local.h"

/* Whether the alias follows a service of this node. For other nodes the catalog
 * is watched (alias_remote.c). */
bool alias_is_local(const struct local *, const struct local_check *);

/* The state of computing an alias's status and text. The caller passes each
 * check of the node to alias_look(), which ignores those of other services and
 * the alias itself. */
struct alias_view {
	/* The ID of the alias, or "" if the service is on another node. */
	struct slice self;
	struct slice service_id;
	struct slice node; /* as the definition names it */
	size_t output_max;
	enum check_status status; /* so far */
	bool has_checks;
	bool is_service_seen; /* one of the checks belongs to the service */
	struct buf *text;
};

void alias_look(struct alias_view *, const struct health_check *);
/* Returns the status, once all checks were passed to alias_look(). */
enum check_status alias_judge(struct alias_view *, bool is_service_there);

enum check_status alias_of_local(
    const struct local *, const struct local_check *, struct buf *text);

#endif
