/*
 * The generation page: counters by which httpd and dnsd know whether a cached
 * answer is still valid.
 *
 * catalogd writes the page; httpd and dnsd map it read only. It holds no data.
 * A cached answer carries stamps (bucket, generation), and may be used again
 * while every stamped bucket has the same generation, the epoch is the same,
 * and the page is trusted. catalogd raises the counters while it applies an
 * entry, before anyone is told that the write is done.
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
	/* These two take no key, and share their buckets with nothing. */
	GEN_ACL,  /* the rights of any token */
	GEN_PASS, /* never raised; a stamp of it is a pass (httpd/ask/pass.h) */
};

uint32_t genpage_bucket(enum gen_kind, struct slice key);

/* Writer: create the file (mode 0640) or reuse an existing one, with a new
 * epoch; readers do not trust it yet. fatal() on failure. */
struct genpage *genpage_create(const char *path);
void genpage_raise(struct genpage *, uint32_t bucket);
void genpage_raise_all(struct genpage *); /* no cached answer is valid */
uint64_t genpage_generation(const struct genpage *, uint32_t bucket);
/* Until when readers may trust the page; INSTANT_NEVER if this server is the
 * only voter, so that no other server can accept a write. */
void genpage_trust(struct genpage *, struct instant until);
/* On a follower: when the leader was last heard. Readers may then use cached
 * answers for requests that allow stale results, and report their age.
 * INSTANT_NONE: they may not. */
void genpage_contact(struct genpage *, struct instant heard);

/* Reader: returns NULL if the page can't be mapped (yet). */
struct genpage *genpage_open(const char *path);
uint64_t genpage_epoch(const struct genpage *);
bool genpage_is_trusted(const struct genpage *, struct instant now);
/* Returns the time that the writer last passed to genpage_contact(). */
struct instant genpage_heard(const struct genpage *);
void genpage_close(struct genpage *);

#endif
