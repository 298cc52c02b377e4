/*
 * The gossip event by which the leader tells a client that it was removed. Its
 * payload is the client's name. Consul and 19.0.0 pass it on and ignore it.
 * gossipd of that client hands it to catalogd as Serf.EventHeard.
 */
#ifndef COMMON_REMOVAL_EVENT_H
#define COMMON_REMOVAL_EVENT_H

#define REMOVAL_EVENT "proconsul:removed"

#endif
