/*
 * Consul's user events: sent to all agents of the LAN pool, each of which
 * decides by the event's filters whether it is a recipient, and keeps the last
 * ones.
 *
 * Filters on services need this agent's services, which are requested from
 * healthd through catalogd.
 *
 * Each kept event is announced to healthd until healthd confirms that. Its
 * field `announced` has the time of the confirmation. So a healthd that starts
 * after a crash can tell the events that its predecessor knew from the others.
 * The field is INSTANT_NEVER until then, and 0 if the time is unknown.
 *
 * Source  docs/consul/gossip.md 13.5; docs/consul/semantics.md 10; consul
 *         agent/user_event.go
 */
#ifndef GOSSIPD_EVENTS_H
#define GOSSIPD_EVENTS_H

#include "common/model/serf_types.h"
#include "pool.h"

#define EVENTS_KEPT_MAX 256 /* consul agent.go, eventBuf */

struct kept_event {
	struct user_event_entry entry; /* its texts are in the arena */
	struct arena arena;
};

struct event_waiter;

struct events {
	struct kept_event kept[EVENTS_KEPT_MAX]; /* a ring */
	size_t first, count;
	uint64_t generation; /* never 0; changes with each kept event */
	struct event_waiter *waiters; /* wait for the next event; owned */
	size_t filtering; /* events that wait for the list of services */
	uint64_t refused; /* events with an invalid filter */
	/* The generation that is being announced to healthd, or 0. */
	uint64_t announcing;
	ev_timer announce_pause; /* runs after a failure */
};

/* Call this for each user event, also our own. It is kept if it is for this
 * agent. */
void events_heard(struct daemon *, const struct user_event *);
/* Add a copy of an event to the kept ones. */
void events_keep(struct events *, const struct user_event_entry *);
/* Tell healthd of the events that it has not confirmed. Call it in each turn. */
void events_announce(struct daemon *);
/* List the kept events of a name, or all if it is empty. Texts are lent. */
void events_list(const struct events *, struct slice name, struct arena *,
    struct user_events *);
/* Answer a call with the kept events of a name, oldest first, as soon as the
 * generation of `events` differs from this one. */
void events_answer_after(
    struct events *, struct call *, struct slice name, uint64_t generation);
/* Returns Consul's error text if this event must not be sent, else an empty
 * one. */
struct slice events_mistake(
    struct slice name, struct slice payload, struct arena *);

#endif
