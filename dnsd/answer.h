/*
 * An answer as the cache keeps it: records, grouped by instance. Only when it
 * is written as a message (write.h) are the records shuffled and cut to size.
 * So one answer serves every question for the same name (in any case) and type,
 * over UDP and TCP.
 *
 * An answer is made in two steps: records are collected in a draft, whose texts
 * live in an arena; answer_new() then packs them into one block of memory, with
 * each name once.
 */
#ifndef DNSD_ANSWER_H
#define DNSD_ANSWER_H

#include "common/base/arena.h"
#include "packet.h"

/* --- Drafts. --- */

struct rr {
	struct slice owner; /* wire form; size 0 is the name as asked */
	uint16_t type;
	uint32_t ttl;
	struct slice data;
	struct slice target; /* a name after the data; size 0 is none */
	bool is_surplus;     /* sent only if the question has EDNS */
};

struct check_service_node;

struct rr_list {
	struct rr *items; /* in the draft's arena */
	size_t count;
	size_t capacity;
};

void rr_add(struct arena *, struct rr_list *, struct rr);

/* The records of one instance, which are given or left out together. */
struct draft_group {
	struct rr_list answers;
	struct rr_list extras; /* for the additional section */
	const struct check_service_node *instance; /* lent; for A and AAAA */
};

struct draft {
	struct arena *arena; /* lent */
	enum dns_rcode rcode;
	uint16_t flags;	   /* DNS_AA, DNS_RA */
	bool is_refused;   /* outside our zone; the reply has no OPT record */
	bool is_service;   /* cut to size; SOA if nothing is left */
	bool is_authority; /* groups go to the authority section */
	bool has_soa_answer;
	bool has_soa_authority;
	bool is_random;	    /* chosen at random, or incomplete: do not cache */
	bool is_ordered;    /* keep catalogd's order: do not shuffle */
	bool is_for_subnet; /* depends on the client's address */
	bool is_forwarded;  /* ask the recursors instead, if there are any */
	size_t group_limit; /* groups to give; 0 is all */
	struct draft_group *groups; /* in the arena */
	size_t group_count;
	size_t group_capacity;
	/* One entry per instance: the index of its group. Equal instances share
	 * a group. */
	uint32_t *order;
	size_t order_count;
	size_t order_capacity;
};

void draft_init(struct draft *, struct arena *);
/* The first function adds a group with one instance, the second adds an
 * instance to an existing group. */
struct draft_group *draft_add(struct draft *);
void draft_repeat(struct draft *, uint32_t group);

/* A hash table from byte strings to numbers, in an arena. Finds equal
 * strings. */
struct table {
	struct arena *arena; /* lent */
	struct table_slot *slots;
	size_t slot_count; /* a power of two, or 0 */
	size_t count;
};

struct table_slot {
	struct slice key; /* NULL data marks a free slot */
	uint32_t value;
};

/* Returns the number of an equal key; if there is none, adds the key with
 * `value` and returns that. The key's bytes must live as long as the table. */
uint32_t table_put(struct table *, struct slice key, uint32_t value);

/* --- Answers. --- */

#define NAME_ASKED UINT32_MAX /* as owner: the name as asked */
#define NAME_NONE  UINT32_MAX /* as target: there is none */

struct answer_name {
	uint32_t offset; /* in bytes[] */
	uint32_t size;
	uint32_t mark; /* last pass of write.c that visited the name */
};

struct answer_record {
	uint32_t owner; /* in names[] */
	uint32_t target;
	uint32_t ttl;
	uint32_t data; /* in bytes[] */
	uint16_t data_size;
	/* 15 bits suffice: higher types are for private use. */
	uint16_t type : 15;
	uint16_t is_surplus : 1;
};

struct answer_group {
	uint32_t first; /* in records[]: answers, then extras */
	uint16_t answer_count;
	uint16_t extra_count;
	uint32_t mark; /* last pass of write.c that chose the group */
};

struct dns_answer {
	size_t size; /* of the whole block, in bytes */
	enum dns_rcode rcode;
	uint16_t flags;
	bool is_refused;
	bool is_service;
	bool is_authority;
	bool has_soa_answer;
	bool has_soa_authority;
	bool has_extras;
	bool is_random;
	bool is_ordered;
	bool is_for_subnet;
	bool is_forwarded;
	bool has_surplus;
	bool is_by_token; /* it shows what the agent's token may read */
	bool has_query;	  /* a prepared query was executed for it */
	bool has_facts;	  /* it depends on the catalog */
	/* It depends on more than what is known of our datacenter's nodes and
	 * services, so the right to read these does not make it complete. */
	bool has_other_facts;
	size_t group_limit;
	uint32_t mark; /* number of write.c's current pass over the answer */
	struct answer_group *groups;
	uint32_t *order; /* shuffled further with every reply */
	size_t order_count;
	struct answer_record *records;
	struct answer_name *names;
	const uint8_t *bytes;
};

struct dns_answer *answer_new(const struct draft *);
void answer_free(struct dns_answer *);

#endif
