/*
 * `why`: agent.c, catalog.c, dns.c, gateway.c, mesh.c and past.c get the facts
 * over HTTP, core/ judges them, and print.c shows the report.
 *
 * Errors  what cannot be found out is added to the facts' `unknown`
 */
#ifndef PROCONSUL_WHY_H
#define PROCONSUL_WHY_H

#include "proconsul/lib/command.h"
#include "proconsul/why/core/call.h"

#define WHY_PATIENCE SECONDS(10) /* a server without a leader takes 7 s */

/* --- ask.c --- */

/* Begin a GET in the datacenter of the question, as stale as DNS reads. */
void why_request(struct run *, const struct facts *, struct request *,
    const char *path, struct slice name);
/* Move run->why to the facts' `unknown`, after the text and a colon. */
void why_note(struct run *, struct facts *, const char *text);

/* --- agent.c --- */

/* Get the agent's settings. On failure returns false, and run->why is set. */
[[nodiscard]] bool why_get_agent(struct run *, struct facts *);
/* Get the rights of DNS on the rows, the agent's unsynced services, the nodes
 * that report faults, the instances that the servers cannot share, and the
 * proxies that they configure. */
void why_get_local(struct run *, struct facts *);

/* --- rights.c --- */

/* If root asks the units without a token, complete the agent's settings, and
 * let later requests read what DNS may read. */
void why_get_as_root(struct run *, struct facts *);
/* Add which token to give, and how, to what the report does not know. */
void why_advise_token(struct run *, struct report *);

/* --- catalog.c --- */

void why_get_rows(struct run *, struct facts *);
/* Get the rows of the facts' service, or all nodes with their instances. On
 * failure both return false, and run->why is set. */
[[nodiscard]] bool why_get_instances(struct run *, struct facts *);
[[nodiscard]] bool why_get_nodes(
    struct run *, struct facts *, struct node_info **, size_t *count);
/* Get the traffic marks, after the rows. */
void why_get_marks(struct run *, struct facts *);
/* Get the floor of the service, after its rows. */
void why_get_floor(struct run *, struct facts *);
/* Get the servers, if the rows have copies and sharing is off. */
void why_get_servers(struct run *, struct facts *);
/* Get the names that may have been meant. */
void why_get_others(struct run *, struct facts *);

/* --- destination.c. On failure these return false, and run->why is set. --- */

/* Get the addresses of the facts' service, if it is a destination outside the
 * catalog. */
[[nodiscard]] bool why_get_destination(struct run *, struct facts *);
/* Get the names of the services whose Destination has the address in the facts'
 * argument, the oldest first. */
[[nodiscard]] bool why_get_destinations_at(
    struct run *, const struct facts *, struct slice_list *names);

/* --- dns.c --- */

/* Get what dnsd answers for the name, and for the aliases of the rows. */
void why_get_answers(struct run *, struct facts *);

/* --- events.c, for the lines of /v1/changes --- */

/* These return a member if it has their type, or else "" or nullptr. */
struct slice event_text(const struct json *, const char *key);
const struct json *event_object(const struct json *, const char *key);
/* Returns a time without the fraction of its second. */
struct slice event_time(struct arena *, const struct json *, const char *key);
/* Returns words such as "by the token ci from 10.0.0.4", or "". */
struct slice event_writer(struct arena *, const struct json *line);
/* Add the event that a change stands for to the facts, if there is one. */
void why_add_event(struct arena *, struct facts *, const struct json *line);

/* --- gateway.c --- */

/* Get the entries of the facts' service, after its rows, if it is an API
 * gateway. */
void why_get_gateway(struct run *, struct facts *);
/* Get the protocols that decide whether the gateway reaches `callee`. On
 * failure returns false, and run->why is set. */
[[nodiscard]] bool why_get_backends(
    struct run *, struct facts *, struct slice callee);

/* --- mesh.c. On failure these return false, and run->why is set. --- */

/* Get the virtual address of the facts' service. Without a service, get the
 * owner of the address in the argument. */
[[nodiscard]] bool why_get_virtual(struct run *, struct facts *);
/* Get the services behind a gateway's routes whose intentions deny it. */
[[nodiscard]] bool why_get_denials(struct run *, struct facts *);
/* Complete facts that have the caller's agent and service, and the callee's
 * argument. */
[[nodiscard]] bool why_get_call(struct run *, struct call_facts *);

/* --- past.c --- */

/* Get moments, removal and events from the change log. */
void why_get_past(struct run *, struct facts *, bool has_problems);

/* --- print.c --- */

void why_print(struct arena *, const struct report *);
void why_print_json(const struct report *);

#endif
