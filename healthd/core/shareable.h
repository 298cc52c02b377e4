/*
 * Decides which services and checks a server may give to the cluster, and puts
 * them into the form in which the cluster takes them. Whatever means something
 * else on another machine stays with its agent.
 *
 * Source  docs/use/shared-services.md
 * Tests   tests/healthd/shareable_test.c
 */
#ifndef HEALTHD_SHAREABLE_H
#define HEALTHD_SHAREABLE_H

#include "common/model/shared_types.h"
#include "local.h"

/* clang-format off */

/* The obstacles: what keeps an instance with its agent. Programs and
 * httpd/ui/unshared.js know them by the word, so it never changes. The text
 * follows "it has", and "2 with". */
#define OBSTACLES(X) \
	/* id, word, text; advice */ \
	X(NO_ADDRESS, "no-address", "no address", \
	    "DNS returns the server's address for this instance, because the instance has no Address. Register it with the application's Address, or have the load balancer set X-Forwarded-For.") \
	X(LOOPBACK, "loopback-address", "a loopback address", \
	    "Register the instance with an Address at which other machines can reach the application.") \
	X(LOOPBACK_CHECK, "loopback-check", "a check that targets localhost", \
	    "That check probes the server itself, not the application's machine. Put the application's address into the check.") \
	X(PORTLESS_CHECK, "portless-check", "a check that uses a Unix socket or has no port", \
	    "Put the application's address and port into the check.") \
	X(SCRIPT, "script-check", "a script or Docker check", \
	    "That check runs on the server, not on the application's machine. Use an HTTP, TCP, gRPC or TTL check instead.") \
	X(ALIAS, "alias-check", "an alias check", \
	    "Use another type of check, or register the instance with a client agent on the application's machine.") \
	X(FOLLOWED, "followed", "an alias check that refers to it", \
	    "Deregister that alias check. Once all servers share the instance, you can register the check again with the instance's new node as alias_node.") \
	X(FILE_CHECK, "file-check", "a check from a configuration file", \
	    "Move that check from the server's configuration files into the service registration.") \
	X(DAMAGED_CHECK, "damaged-check", "a check whose saved file is damaged", \
	    "Register that check again.") \
	X(PROXY, "proxy", "the role of a proxy or gateway", \
	    "Register the instance with a client agent on the application's machine.") \
	X(SIDECAR, "sidecar", "a sidecar", \
	    "Register the instance with a client agent on the application's machine, or register it without SidecarService.")

/* clang-format on */

enum obstacle {
#define X(id, word, text, advice) OBSTACLE_##id,
	OBSTACLES(X)
#undef X
	    OBSTACLE_COUNT
};

/* A set of obstacles has this bit for each. */
#define OBSTACLE_BIT(obstacle) (1U << (obstacle))

struct obstacle_row {
	const char *word, *text, *advice;
};

extern const struct obstacle_row obstacle_rows[OBSTACLE_COUNT];

/* Returns whether the caller of a service expects it to be shared: the caller
 * is remote or has asked for that, and has not asked to keep it here. */
bool shareable_is_wanted(const struct local *, const struct local_service *);
/* Returns the set of all obstacles of a service of this agent. */
unsigned shareable_obstacles(
    const struct local *, const struct local_service *);

/* Returns whether any server could run a check, with the same result. */
bool shareable_check(const struct check_type *);
/* Returns whether a registration has an address other than loopback, no part in
 * the mesh that needs its agent, and only such checks. */
bool shareable_definition(const struct service_definition *, struct arena *);
/* The same for a service that the API has registered here earlier. Nothing else
 * of this agent may depend on it. */
bool shareable_service(const struct local *, const struct local_service *);

/* These fill in the service and the checks of an entry. The rows lend their
 * texts. */
void shareable_of_arrivals(
    struct arrivals *, struct arena *, struct shared_entry *);
void shareable_of_service(const struct local *, struct local_service *,
    struct arena *, struct shared_entry *);

#endif
