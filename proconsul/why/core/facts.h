/*
 * The input of `proconsul why`: what the agent, the catalog and DNS say about
 * one name. The files above this folder gather these facts through the HTTP
 * API, and report_of() (report.h) explains them without any input or output.
 *
 * The facts are read with the user's token, so they lack what ACLs hide from
 * it. A "row" is one result of the catalog: an instance with its node and its
 * checks, or only a node.
 *
 * Memory  all facts are in one arena
 */
#ifndef WHY_FACTS_H
#define WHY_FACTS_H

#include "common/base/arena.h"
#include "common/model/dns_instance.h"
#include "common/model/dns_question.h"
#include "common/model/mesh/gateway_binding_types.h"
#include "common/model/mesh/served_types.h"
#include "common/model/mesh/virtual_types.h"
#include "common/model/why_types.h"

/* The result of looking the name up in the catalog. */
enum lookup {
	LOOKUP_NONE, /* the name asks for nothing in the catalog */
	LOOKUP_DONE,
	LOOKUP_FAILED,
	LOOKUP_NO_DATACENTER,
	LOOKUP_NO_QUERY,
};

/* The result of asking dnsd for the name. */
enum dns_word {
	DNS_IS_NOT_ASKED, /* the agent cannot, or the token may not */
	DNS_HAS_ANSWERED,
	DNS_IS_SILENT,
};

/* A host name that a row has in place of an IP address, with the answer of DNS
 * for that name. */
struct alias {
	struct slice name;
	struct why_answer answer;
};

/* The time at which an instance, its tags, its address or one of its checks
 * last changed. facts_key() makes the key. */
struct moment {
	struct slice key;
	struct slice time; /* RFC 3339 */
};

/* A node, or an instance, that was removed from the catalog. */
struct removal {
	struct slice node;
	struct slice service_id;
	struct slice time;
	struct slice writer; /* as in a happening */
};

/* clang-format off */
/* An event of an instance. Event is one of the words below, on which scripts
 * rely. Output is that of a failing check, or the reason of a maintenance.
 * Writer is empty, or has words such as "by the token ci from 10.0.0.4". */
#define HAPPENING(F) \
	F(STR, _, time, "Time", 0, 0) \
	F(U64, _, index, "Index", 0, 0) \
	F(STR, _, event, "Event", 0, 0) \
	F(STR, _, node, "Node", 0, 0) \
	F(STR, _, service_id, "ServiceID", 0, 0) \
	F(STR, _, check_id, "CheckID", 0, 0) \
	F(STR, _, text, "Text", 0, 0) \
	F(STR, _, output, "Output", 0, 0) \
	F(STR, _, writer, "Writer", 0, 0)
/* clang-format on */

#define EVENT_REGISTERED      "registered"
#define EVENT_CHANGED	      "changed"
#define EVENT_DEREGISTERED    "deregistered"
#define EVENT_OUT_OF_TRAFFIC  "out-of-traffic"
#define EVENT_IN_TRAFFIC      "in-traffic"
#define EVENT_CHECK_FAILED    "check-failed"
#define EVENT_CHECK_RECOVERED "check-recovered"
#define EVENT_CHECK_OUTPUT    "check-output"

struct happening {
	HAPPENING(TYPE_MEMBER)
};

/* What is known of a service that is an API gateway. Its entry and its routes
 * have their Status. */
struct gateway_facts {
	bool is_gateway; /* by its instances, or else by its entry */
	bool is_known;	 /* all entries could be read */
	struct gateway_inputs in;
	struct slice_list denied; /* services whose intentions deny it */
};

struct facts {
	struct wall now;
	struct why_agent agent;

	struct slice argument; /* as it was typed */
	struct slice name;     /* the DNS name that it stands for */
	struct dns_name wire;  /* of size 0 if DNS cannot carry the name */
	struct question question;

	/* The rows are not filtered by health or tags. If the name asks for a
	 * node, its row has no service. */
	enum lookup lookup;
	struct slice service; /* of the question, or of its prepared query */
	struct check_service_node *rows;
	size_t row_count;
	bool is_filtered;     /* the agent says that ACLs have left rows out */
	bool lacks_leader;    /* the rows were read without one */
	bool merges_defaults; /* the rows have their central defaults */
	struct virtual_found virtual_ip; /* a virtual name has no rows */
	/* If the service is a destination outside the catalog, these are its
	 * addresses and its port. */
	struct slice_list outside;
	struct slice outside_port;

	const struct prepared_query *query; /* NULL if it may not be read */
	struct slice_list chosen; /* sorted keys of the rows that it returns */
	struct slice failover;	  /* their datacenter, if it is another */
	uint64_t query_floor;	  /* in percent, if it holds for the query */

	const struct listed_traffic_mark *marks; /* of all services */
	size_t mark_count;

	struct gateway_facts gateway;

	bool has_rights;
	struct why_rights rights; /* its lists are sorted */
	struct why_sync sync;
	struct why_sharing sharing;
	struct served_proxies served;
	struct pair_list troubled; /* nodes, and the kinds of their faults */
	/* The sorted names of the servers, if rows have copies that
	 * shared_services might prevent. */
	struct slice_list unshared_servers;

	enum dns_word dns;
	struct why_answer answer;
	struct alias *aliases;
	size_t alias_count;

	/* These are gathered only if there is something to explain. */
	uint64_t floor;		 /* of the service, in percent; or 0 */
	struct slice_list known; /* services, nodes or queries, as asked for */
	struct slice_list datacenters;
	struct slice_list elsewhere; /* other datacenters with the service */

	/* These come from the change log. */
	struct moment *moments; /* sorted by key, each key once */
	size_t moment_count;
	struct removal removal;	  /* the last one; no time if there is none */
	struct happening *events; /* of the last hour, the oldest first */
	size_t event_count;
	struct slice timeline_gap; /* why events may be missing, or empty */

	struct slice_list unknown; /* what could not be found out, and why */
};

/* Set name, wire and question from the argument and the agent. A type of 0
 * stands for SRV with the names of RFC 2782, for PTR with addresses, else for
 * ANY. */
void facts_set_name(struct facts *, struct arena *, uint16_t type);
/* Returns the name in wire form, and what it asks this agent for. */
struct dns_name facts_route(
    const struct facts *, struct slice name, uint16_t type, struct question *);
/* Returns whether the name asks for proxies or gateways of the service mesh. */
bool facts_are_of_mesh(const struct facts *);
/* Returns whether the user's token may not read all nodes and services. */
bool facts_lack_rights(const struct facts *);
/* Returns whether rows of several nodes have one service, address and port, and
 * are of a kind that servers can share (copies.c). */
bool facts_have_copies(const struct facts *, struct arena *);
/* Returns whether an agent or the leader runs the checks of the row's node
 * (not_run.c). */
bool row_has_runner(const struct check_service_node *);
/* Returns the services of the routes that are bound to the gateway, sorted.
 * Unless `callee` is empty, only routes that name it count (gateway.c). */
struct slice_list gateway_backends(
    const struct facts *, struct slice callee, struct arena *);
/* Returns whether a part of a question has a byte that dnsd spells with a
 * backslash, so that it matches nothing in the catalog. */
bool name_is_escaped(struct slice);
/* Returns whether a daemon's state, as STATUS_DAEMON gives it, means that the
 * daemon does not answer. */
bool daemon_is_away(struct slice state);

/* Returns the address that DNS gives for a row. */
struct dns_target facts_target_of(
    const struct facts *, const struct check_service_node *);
/* Returns the answer of DNS for an alias, or NULL if DNS was not asked for it.
 */
const struct why_answer *facts_alias_of(
    const struct facts *, struct slice name);
/* Returns whether resolvers take the text as the name of a host. dnsd makes a
 * CNAME of much else, such as "http://a" and "10.0.0.1:80". */
bool name_is_of_host(struct slice);

/* Returns the key of an instance, or of one aspect of it: "tags", "address", or
 * the status of the check with this ID. */
struct slice facts_key(struct arena *, struct slice node,
    struct slice service_id, struct slice aspect, struct slice check_id);
struct slice facts_key_of(struct arena *, const struct check_service_node *,
    struct slice aspect, struct slice check_id);
/* Returns the time so many seconds before `now`, in the form of a moment's. Such
 * texts sort as their times do. */
struct slice facts_time_ago(
    const struct facts *, int64_t seconds, struct arena *);
/* Returns the time of a key, or an empty text. */
struct slice facts_time_of(const struct facts *, struct slice key);

/* Returns an array with the same items and room for one more. `items` must be
 * empty or come from this function, which infers the capacity from the count.
 */
void *array_grow(struct arena *, void *items, size_t count, size_t item_size);
void names_add(struct slice_list *, struct arena *, struct slice);
/* Returns whether the list has the name. The list must be sorted. */
bool names_have(const struct slice_list *, struct slice);
/* Returns the few names that differ least from `name`, the nearest first.
 * Neither `name` itself nor names far from it are among them (near.c). */
struct slice_list names_near(
    const struct slice_list *, struct slice name, struct arena *);

#endif
