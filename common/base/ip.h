/*
 * Parses and prints IP addresses of both families.
 *
 * Errors  the parsers only say whether the text is an address. Callers word
 *         the refusal, because Consul's texts differ from place to place
 * Tests   tests/common/text_parts_test.c
 */
#ifndef COMMON_IP_H
#define COMMON_IP_H

#include <sys/socket.h>

#include "arena.h"

#define IP_V4_BYTES 4
#define IP_V6_BYTES 16

struct ip {
	uint8_t bytes[IP_V6_BYTES]; /* zero beyond `size` */
	size_t size;		    /* IP_V4_BYTES, IP_V6_BYTES, or 0 if none */
};

/* Returns the address in a text, or one of size 0. Brackets, a zone or a port
 * are not part of an address. As in C, a NUL ends the text. */
struct ip ip_parse(struct slice);
/* Returns the address with these 4 or 16 bytes, or else one of size 0. */
struct ip ip_of_bytes(struct slice);
/* Returns the address in a socket address, or one of size 0. */
struct ip ip_of_socket(const struct sockaddr *);
/* Returns whether a text is an address of either family. */
bool ip_is_valid(struct slice);
/* Returns a.b.c.d for ::ffff:a.b.c.d, as Go's IP.To4 does, and any other
 * address unchanged. */
struct ip ip_unmap(struct ip);
/* Returns whether an address is 0.0.0.0 or ::. */
bool ip_is_any(struct ip);
/* Returns whether an address is a loopback or an unspecified one, also if it is
 * mapped. A connection to it stays on the machine that makes it. */
bool ip_is_loopback(struct ip);
/* Returns whether a connection to this host stays on the machine that makes it:
 * the host is empty, localhost, or a loopback or unspecified address. */
bool ip_is_loopback_host(struct slice host);
/* Returns the usual spelling of an address, or an empty text for none. */
struct slice ip_text(struct ip, struct arena *);
/* Fill in the socket address of an IP address and a port. Returns its size,
 * which is 0 if there is no address. */
socklen_t ip_to_socket(struct ip, uint16_t port, struct sockaddr_storage *);

#endif
