/*
 * Finds out what a question is about: takes the zone off its name, and splits
 * the rest into its parts.
 *
 * Source  docs/consul/dns.md 1; RFC 2782 for _service._tag
 */
#ifndef COMMON_DNS_QUESTION_H
#define COMMON_DNS_QUESTION_H

#include <netinet/in.h>

#include "dns_name.h"

/* A label's bytes may need four characters each ("\255"). */
#define QUESTION_TEXT_MAX      1024
#define QUESTION_VIRTUAL_LABEL SLICE("virtual")
#define QUESTION_PORT_LABEL    SLICE("port")

/* The names that an agent answers for. */
struct dns_zone {
	struct dns_name domain; /* in lower case */
	struct dns_name alt_domain;
	struct slice datacenter; /* lent */
	bool keeps_alt_domain;	 /* in the names of an answer */
};

enum question_kind {
	QUESTION_REFUSED, /* outside our zone */
	QUESTION_REVERSE,
	QUESTION_SOA,
	QUESTION_NS,
	QUESTION_TRANSFER,
	QUESTION_INVALID, /* in our zone, but malformed */
	QUESTION_PARENT, /* only has names below it, if its datacenter exists */
	QUESTION_SERVICE,
	QUESTION_NODE,
	QUESTION_QUERY, /* a prepared query */
	QUESTION_CONNECT,
	QUESTION_INGRESS,
	QUESTION_VIRTUAL, /* its name is empty for "virtual.consul" */
	QUESTION_ADDRESS,
	QUESTION_EMPTY, /* addr with a wrong number of digits */
};

struct question {
	enum question_kind kind;
	uint16_t type;
	/* In lower case, in presentation form, lent by `text`. */
	struct slice name;
	struct slice tag;	 /* "" for none */
	struct slice port;	 /* the name of one; "" for none */
	struct slice datacenter; /* ours if the name has none */
	/* addr and reverse: 4 or 16 bytes, or none. */
	uint8_t address[16];
	size_t address_size;
	/* addr: the owner of the answer's records: the name as asked, in lower
	 * case, but always under `domain`. */
	struct dns_name owner;
	/* virtual: the name is also a QUESTION_PARENT in a datacenter that is
	 * called "virtual". */
	bool may_be_parent;
	/* query: the client's address, or empty. */
	char source[INET6_ADDRSTRLEN];
	char text[QUESTION_TEXT_MAX];
};

/* `name` is in lower case. */
void question_route(const struct dns_zone *, struct slice name, uint16_t type,
    struct question *);
/* Returns whether a name in lower case is in the zone. *prefix is the size of
 * the part before the longer domain that fits. */
bool zone_find(const struct dns_zone *, struct slice name, size_t *prefix);
/* Returns the domain for the names in the answer to a name in lower case. */
struct slice question_domain(const struct dns_zone *, struct slice name);
void question_copy(struct question *to, const struct question *from);

#endif
