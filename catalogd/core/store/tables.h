/*
 * The tables of the state. Each is described by one row in tables.c, which
 * snapshots, digests, the quota and the checks for Consul's servers all read.
 *
 * A table is plain if its description has the function `keys`. A plain table
 * stores one struct in each row, exactly as snapshots have it, and needs no
 * other code to be saved, loaded, compared and counted. New tables should be
 * plain. Consul's tables have further rules, which are in the files that apply
 * them, such as snapshot_load.c and growth.c.
 *
 * state.c reads the descriptions, so these name no function that uses the
 * state. The function that applies a type of log entry is listed in fsm.c.
 *
 * Tests  tests/catalogd/tables_test.c
 */
#ifndef CATALOGD_TABLES_H
#define CATALOGD_TABLES_H

#include "common/model/fsm_kinds.h"
#include "common/model/level.h"

/* Snapshots have the tables in this order. Add a new one before TABLE_KEPT. */
enum table {
	TABLE_NODES,
	TABLE_SERVICES,
	TABLE_CHECKS,
	TABLE_COORDINATES,
	TABLE_SESSIONS,
	TABLE_ACL_TOKENS, /* these five as in enum acl_kind */
	TABLE_ACL_POLICIES,
	TABLE_ACL_ROLES,
	TABLE_ACL_BINDING_RULES,
	TABLE_ACL_AUTH_METHODS,
	TABLE_KV,
	TABLE_TOMBSTONES,
	TABLE_QUERIES,
	TABLE_AUTOPILOT, /* one row at most */
	TABLE_CA,
	TABLE_INTENTIONS,
	TABLE_ENTRIES, /* configuration entries */
	TABLE_TRAFFIC_MARKS,
	TABLE_SAFEGUARDS, /* limits and floors */
	TABLE_JOIN_TOKENS,
	TABLE_MACHINES,	   /* that have enrolled */
	TABLE_SHARED,	   /* definitions of shared services */
	TABLE_TRUST,	   /* of enrolled machines; one row at most */
	TABLE_VIRTUAL_IPS, /* and their counter */
	TABLE_KEPT,	   /* records that we only pass on to our snapshots */
	TABLE_INDEXES,
	TABLE_EVENTS, /* user events; only in the journal and the change log */
	TABLE_COUNT,
	/* Rows of the change log and of derived orders. They have no
	 * description, and are never in the journal. */
	TABLE_CHANGES = TABLE_COUNT,
	TABLE_FOLDERS,
	TABLE_COUNTERS,
	TABLE_LINKS
};

/* The parts of the change log (changelog.h). Snapshots hold these numbers. */
enum track {
	TRACK_KEYS,
	TRACK_CATALOG,	/* the catalog, queries, intentions and entries */
	TRACK_SESSIONS, /* and user events */
	TRACK_OUTPUT,	/* checks of which only the output changed */
	TRACK_COUNT
};

/* An order is an index of a table: a tree of its rows, sorted by a key. (The
 * word "index" means a position in the Raft log here.) The orders of a table
 * stand together, the main one first, and each comment lists the parts of the
 * key. The derived orders (derived.h) and the change log come last. */
enum order {
	ORDER_NODES,		  /* node */
	ORDER_NODES_BY_ID,	  /* UUID */
	ORDER_SERVICES,		  /* node, id */
	ORDER_SERVICES_BY_NAME,	  /* name, node, id */
	ORDER_SERVICES_IN_MESH,	  /* destination, node, id; see row.h */
	ORDER_CHECKS,		  /* node, id */
	ORDER_CHECKS_BY_SERVICE,  /* node, service id or "", id */
	ORDER_CHECKS_BY_NAME,	  /* service name or "", node, id */
	ORDER_CHECKS_BY_SESSION,  /* node, SessionName, id; see check.h */
	ORDER_KV,		  /* bytes of the key */
	ORDER_KV_BY_SESSION,	  /* session, key; only locked keys */
	ORDER_TOMBSTONES,	  /* bytes of the key */
	ORDER_SESSIONS,		  /* UUID */
	ORDER_SESSIONS_BY_NODE,	  /* node, id */
	ORDER_COORDINATES,	  /* node, segment */
	ORDER_INTENTIONS,	  /* UUID */
	ORDER_INTENTIONS_FROM,	  /* source, destination; with namespaces */
	ORDER_INTENTIONS_TO,	  /* destination, source; with namespaces */
	ORDER_CA,		  /* type of the record, id */
	ORDER_QUERIES,		  /* UUID */
	ORDER_QUERIES_BY_NAME,	  /* NUL, name; only those that have one */
	ORDER_QUERIES_BY_PREFIX,  /* NUL, name; only templates */
	ORDER_QUERIES_BY_SESSION, /* session, id; only those that are bound */
	ORDER_ENTRIES,		  /* kind, name */
	ORDER_TRAFFIC_MARKS,	  /* node, service id, service name */
	ORDER_SAFEGUARDS,	  /* kind, name */
	ORDER_JOIN_TOKENS,	  /* id */
	ORDER_MACHINES,		  /* name */
	ORDER_SHARED,		  /* kind, id, the node if it is a machine's */
	ORDER_SHARED_BY_OWNER,	  /* kind, given id, owner, id, that node */
	ORDER_TRUST,		  /* a constant, as there is only one row */
	ORDER_AUTOPILOT,	  /* a constant, as there is only one row */
	ORDER_TOKENS,		  /* bytes of the secret */
	ORDER_TOKENS_BY_ID,	  /* accessor; before it has one: "", digest */
	ORDER_TOKENS_BY_DIGEST,	  /* digest of the secret */
	ORDER_TOKENS_BY_EXPIRY,	  /* is local, time, digest; if it expires */
	ORDER_POLICIES,		  /* id */
	ORDER_POLICIES_BY_NAME,	  /* name */
	ORDER_ROLES,		  /* id */
	ORDER_ROLES_BY_NAME,	  /* name */
	ORDER_BINDING_RULES,	  /* id */
	ORDER_AUTH_METHODS,	  /* name */
	ORDER_VIRTUAL_IPS,	  /* service; "" for the counter */
	ORDER_VIRTUAL_IPS_AT,	  /* number; without the counter */
	ORDER_VIRTUAL_IPS_IDLE,	  /* IdleSince, service; only idle ones */
	ORDER_INDEXES,		  /* name */
	ORDER_KEPT,		  /* number */

	ORDER_DERIVED,
	ORDER_CHECKS_CRITICAL = ORDER_DERIVED, /* node, id */
	ORDER_CHECKS_WARNING,		       /* node, id */
	ORDER_CHECKS_OTHER,  /* node, id; neither of these, nor passing */
	ORDER_SERVICE_NAMES, /* name, bytes of the name; counters */
	ORDER_SERVICE_TAGS,  /* size and bytes of the name, tags; counters */
	ORDER_NODES_AT,	     /* links, by the bytes of the IP address */
	ORDER_SERVICES_AT,   /* links, by the text of each address */
	ORDER_SESSIONS_OF_CHECK, /* links, by KEY(node, id) of each check */
	ORDER_TOKENS_OF_METHOD,	 /* links, by KEY(auth method) */
	ORDER_ENTRY_LINKS,	 /* linked service, kind, name; counters */
	ORDER_DESTINATIONS,	 /* kind, name; entries with a Destination */
	ORDER_MESH_NAMES,	 /* destination, bytes of the name; counters */
	ORDER_CALLERS,		 /* upstream, caller; counters, see callers.h */
	/* These count the claims to ClusterIPs and manual addresses. */
	ORDER_IP_CLAIMS,       /* address, inverted index, service */
	ORDER_IP_CLAIMS_OF,    /* service, address */
	ORDER_DIALED_DIRECTLY, /* destination; counters of such proxies */

	ORDER_FOLDERS, /* name; the top-level folders in the change log */
	ORDER_LATEST,  /* bytes of a key; its newest change */
	ORDER_CHANGES, /* index, sequence; one for each track */
	ORDER_COUNT = ORDER_CHANGES + TRACK_COUNT
};

/* The parts of a digest (state_digest.h). Their number and order are fixed, so
 * that servers of different releases can compare their digests. */
enum digest_part {
	DIGEST_NONE, /* the table may differ between sound servers */
	DIGEST_TOKENS,
	DIGEST_POLICIES,
	DIGEST_ROLES,
	DIGEST_BINDING_RULES,
	DIGEST_AUTH_METHODS,
	DIGEST_CA,
	DIGEST_NODES,
	DIGEST_SERVICES,
	DIGEST_CHECKS,
	DIGEST_SESSIONS,
	DIGEST_KV,
	DIGEST_QUERIES,
	DIGEST_INTENTIONS,
	DIGEST_ENTRIES,
	DIGEST_TRAFFIC_MARKS,
	DIGEST_OTHERS /* shared by all further tables */
};

/* How far a row may make the state grow; growth.h explains the reserve. */
enum claim {
	CLAIM_DATA,	/* up to the quota */
	CLAIM_WORK,	/* what keeps services and locks running */
	CLAIM_DENIAL,	/* intentions that may take a right away */
	CLAIM_OPERATOR, /* up to the end of the reserve */
	CLAIM_FREE,	/* not counted, as no caller can have many such rows */
};

struct packer;

struct table_description {
	/* The name in reports of what fills the state (census.h). It is NULL if
	 * callers cannot make the table grow. */
	const char *name;
	/* The struct that a row stands for (object.h), or NULL. */
	const struct type *type;
	/* The type of its records in snapshots. It is unused if each row has
	 * its own type. */
	enum fsm_type record;
	enum order order;     /* the main one */
	unsigned order_count; /* 0 if the state does not keep the rows */
	enum digest_part digest;
	/* The lowest level that can load the records. Earlier servers are kept
	 * out while the table has rows, and the refusal names `one_row`. */
	enum level since;
	const char *one_row;

	/* The other members are for plain tables. */

	/* Make the keys of a struct, one for each order, with PACK_KEY(). A row
	 * is left out of a further order if it gets no key for it. */
	void (*keys)(struct packer *, const void *object, struct slice *keys);
	/* Returns the claim of a struct. If this is NULL, it is CLAIM_DATA. */
	enum claim (*claim)(const void *object);
	/* The name of the table's index (index.h), or NULL. If there is one,
	 * each change wakes the reads that depend on GEN_ENTRIES_TABLE with
	 * this name. */
	const char *index;
};

extern const struct table_description state_tables[TABLE_COUNT];

/* Returns the name of the index of a plain table, which must have one. */
struct slice table_index_name(enum table);
/* Returns the plain table that has records of this type, or TABLE_COUNT. */
enum table table_of_record(uint8_t type);

#endif
