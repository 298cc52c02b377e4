/*
 * The generation page: counters by which httpd and dnsd know whether a cached
 * answer is still valid.
 *
 * catalogd writes the page; httpd and dnsd map it read only. It holds no data.
 * A cached answer carries stamps (bucket, generation), and may be used again
 * while every stamped bucket has the same generation, the epoch is the same,
 * and the page is trusted. catalogd raises the counters while it applies an
 * entry, before anyone is told that the write is done. On an agent that does
 * not lead, it also raises them when a server tells it of a change
 * (catalogd/follow/core/seen.c).
 */
#ifndef COMMON_GENPAGE_H
#define COMMON_GENPAGE_H

#include "common/base/bytes.h"
#include "common/base/clock.h"
#include "common/base/err.h"

#define GENPAGE_BUCKETS 8192U
/* Below the run folder. The page has its own folder, so that Landlock can allow
 * it before catalogd has made the file. */
#define GENPAGE_FILE "genpage/page"

struct genpage; /* a mapped page */

#define INSTANT_NONE ((struct instant){ 0 })

/* Things whose changes are counted. Together with a key this gives the bucket:
 * a KV key, the first part of a KV path (with its "/"), or a service or node
 * name in lower case; empty for a whole table. */
enum gen_kind {
	GEN_KV_KEY,
	GEN_KV_TOP,
	GEN_KV_TABLE,
	GEN_SERVICE, /* anything that /v1/health/service/X shows */
	GEN_NODE,    /* a node's row, services or checks */
	GEN_NODES_TABLE,
	GEN_SERVICES_TABLE,
	GEN_CHECKS_TABLE,
	GEN_SESSIONS_TABLE,
	GEN_FEDERATION,
	GEN_INTENTIONS,
	GEN_COORDINATES_TABLE,
	GEN_CA,		   /* the roots and the configuration of Connect's CA */
	GEN_ENTRIES_TABLE, /* configuration entries */
	GEN_LEADER,	   /* who leads, or that nobody does */
	GEN_QUERIES_TABLE, /* prepared queries */
	/* These take no key, and share their buckets with nothing. */
	GEN_ACL,  /* the rights of any token that exists */
	GEN_PASS, /* never raised; a stamp of it is a pass (httpd/ask/pass.h) */
	GEN_TOLD_ACL,	   /* the rights of any token at the servers */
	GEN_WROTE_CATALOG, /* a write has passed through this agent */
	GEN_WROTE_KEYS,
	GEN_ALL_TOKENS, /* a policy, a role, or else what many tokens share */
	/* One view of a client agent. It shares buckets only with others. */
	GEN_VIEW,
	/* One token, by its secret. It has the buckets of views, since only
	 * servers have tokens in their state. */
	GEN_TOKEN,
};

/* Agents name buckets to each other, so all builds must compute the same. */
uint32_t genpage_bucket(enum gen_kind, struct slice key);
/* Returns whether the bucket counts changes of the replicated state. */
bool genpage_is_of_state(uint32_t bucket);

/* Buckets for a Views.Check. Starts as zeroes; free `list`. */
struct bucket_set {
	uint8_t has[GENPAGE_BUCKETS / 8];
	struct buf list; /* int64_t */
};

/* Add a bucket, unless it is there or is not of the state. */
void bucket_set_add(struct bucket_set *, uint32_t bucket);
/* Returns whether the set has all that bucket_set_add() would add. */
bool bucket_set_covers(const struct bucket_set *, uint32_t bucket);

/* Writer: create the file (mode 0640) or reuse an existing one, with a new
 * epoch; readers do not trust it yet. fatal() on failure. */
struct genpage *genpage_create(const char *path);
void genpage_raise(struct genpage *, uint32_t bucket);
void genpage_raise_all(struct genpage *); /* no cached answer is valid */
uint64_t genpage_generation(const struct genpage *, uint32_t bucket);
/* Until when readers may trust the page; INSTANT_NEVER if this server is the
 * only voter, so that no other server can accept a write. */
void genpage_trust(struct genpage *, struct instant until);
/* On a follower or a client: when the leader was last heard. Readers may then
 * use cached answers for requests that allow stale results, and report their
 * age. INSTANT_NONE: they may not. */
void genpage_contact(struct genpage *, struct instant heard);
/* On a client: changes are told at once, so until the next heartbeat is overdue
 * answers have no age. */
void genpage_expect(struct genpage *, struct instant overdue);

/* Reader: returns NULL if the page can't be mapped (yet). */
struct genpage *genpage_open(const char *path);
uint64_t genpage_epoch(const struct genpage *);
bool genpage_is_trusted(const struct genpage *, struct instant now);
/* Returns the time that the writer last passed to genpage_contact(). */
struct instant genpage_heard(const struct genpage *);
/* Returns the age to report for a stale answer. */
struct duration genpage_age(const struct genpage *, struct instant now);
void genpage_close(struct genpage *);

#endif
