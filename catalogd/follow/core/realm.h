/* A realm is a part of the state. An agent counts its writes for each realm, so
 * that a write to a key does not delay the next read of the catalog. */
#ifndef CATALOGD_REALM_H
#define CATALOGD_REALM_H

enum realm {
	REALM_CATALOG,
	REALM_KEYS,
	REALM_QUERIES, /* the catalog, and sessions, whose end deletes queries
			*/
	REALM_COUNT,
};

#endif
