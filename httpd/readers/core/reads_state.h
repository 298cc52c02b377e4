/*
 * What the files behind reads.h share:
 *
 * reads.c       follows requests and connections
 * reads_pool.c  keeps the rows of one state within their bound
 * reads_list.c  finds the rows of a name
 */
#ifndef HTTPD_READS_STATE_H
#define HTTPD_READS_STATE_H

#include "common/base/idmap.h"
#include "reads.h"

/* Top-level folders and services are hashed to so many buckets. One more is for
 * the prefixes that may cover several of them. */
#define READ_BUCKETS 64

TAILQ_HEAD(read_rows, read_row);

/* The rows of a pool that have the same token, or the same identity. */
struct read_group {
	struct idmap_node node;
	struct read_rows rows; /* the oldest first */
	size_t count;
	LIST_ENTRY(read_group) link; /* among tokens with as many rows */
};

struct read_row {
	uint64_t identity; /* a hash of the whole source */
	uint64_t caller;   /* a hash of address, claim, program and token */
	uint64_t token;	   /* a hash */
	TAILQ_ENTRY(read_row) link; /* in its pool, or among the waiting */
	TAILQ_ENTRY(read_row) token_link, twin_link;
	struct read_group *of_token, *twins; /* while it is in a pool */
	LIST_ENTRY(read_row) visitor_link;
	struct visitor *visitor; /* that has it in a list, or NULL */
	struct instant at;	 /* of its answer, or since when it waits */
	struct instant arrived;	 /* since then it has watched without a break */
	struct read_result result;
	struct read_result receipt; /* the result when its request began */
	enum read_kind kind;
	bool is_narrow;
	bool is_stream;
	bool is_tokenless;
	bool is_watcher;
	bool is_known; /* the caller has been sent this name here */
	/* Of a finished row: a caller that was sent the name without blocking
	 * has not yet begun to watch it. */
	bool has_newcomer;
	uint16_t name_size;
	uint8_t address_size, claim_size, program_size;
	uint8_t texts[]; /* in the order of their sizes */
};

LIST_HEAD(read_groups, read_group);

struct read_pool {
	struct read_rows rows; /* the oldest first */
	size_t count;
	size_t count_max;
	struct duration ttl;
	struct idmap identities;
	struct idmap tokens;
	/* Owned, and NULL before the first row: the tokens by their counts. */
	struct read_groups *by_count;
	size_t most; /* the highest of these counts */
	uint64_t dropped;
	/* When the dropped rows of each bucket of names would all be gone. */
	struct instant lacks_until[READ_BUCKETS + 1];
};

struct reads {
	uint64_t seed;
	struct read_rows waiting; /* the open rows of all visitors */
	struct read_pool away;
	struct read_pool finished;
};

/* Returns the source of a row, without a token. */
struct read_source read_row_source(const struct read_row *);
/* Remove the row from the list of its visitor, if it has one. */
void read_row_detach(struct read_row *);

void read_pool_init(struct read_pool *, size_t count_max, struct duration ttl);
void read_pool_deinit(struct read_pool *);
/* Returns the oldest row with this identity, or NULL. */
struct read_row *read_pool_find(const struct read_pool *, uint64_t identity);
/* Take a row as the youngest. Other rows may be freed for it. */
void read_pool_add(struct read_pool *, struct read_row *, struct instant now);
/* Make a row the youngest. */
void read_pool_renew(struct read_pool *, struct read_row *, struct instant now);
void read_pool_remove(struct read_pool *, struct read_row *); /* and free it */
void read_pool_expire(struct read_pool *, struct instant now);
/* Returns whether a row about this name may have been dropped that would
 * otherwise still be there. */
bool read_pool_lacks(const struct read_pool *, enum read_kind,
    struct slice name, struct instant now);

#endif
