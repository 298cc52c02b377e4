/*
 * Writes an answer as a DNS message: shuffles its records, cuts them to size
 * and puts them in wire form. This is done for every query, so it allocates
 * nothing.
 *
 * Source  docs/consul/dns.md 5 and 6; Consul dns.go, trimDNSResponse
 */
#ifndef DNSD_WRITE_H
#define DNSD_WRITE_H

#include "answer.h"
#include "random.h"
#include "settings.h"

/* Consul's limit for answers over TCP, plus one to notice that there are
 * more. */
#define CHOICE_MAX 4097

struct writer {
	struct random random;
	uint32_t now; /* the serial of the SOA: seconds of the wall clock */
	/* The Extended DNS Error of the next message, if it has a text. */
	struct {
		enum dns_error code;
		char text[48];
	} error;
	struct packet packet;
	/* The groups and records chosen for this message, in order. */
	uint32_t groups[CHOICE_MAX];
	size_t group_count;
	uint32_t records[CHOICE_MAX]; /* answers */
	size_t record_count;
};

/* Write the reply to `q` into data[DNS_MESSAGE_BYTES_MAX]. Returns its size.
 * The answer's `order` is shuffled further. */
size_t answer_write(struct writer *, const struct dns_settings *,
    struct dns_answer *, const struct dns_query *, bool is_tcp, uint8_t *data);

#endif
