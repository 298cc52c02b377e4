/*
 * Turns the addresses and URLs that Go dials into URLs that mean the same to
 * libcurl; see prober.h.
 *
 * Source  Go 1.15: net (ParseIP, LookupPort), net/url (parseHost) and net/http
 *         (canonicalAddr)
 * Tests   tests/system/dns/host_names_test.py
 */
#include <errno.h>
#include <idn2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/hex.h"
#include "common/base/ip.h"
#include "healthd/core/probe_text.h"
#include "prober.h"

#define DIGITS "0123456789"

/* --- Hosts. --- */

/* Whether no byte of the text has a meaning in a URL. */
static bool
is_plain(const char *text)
{
	return (text[strcspn(text, " /\\?#@[]:%")] == '\0');
}

static bool
is_ascii(const char *text)
{
	while (*text != '\0' && (uint8_t)*text < 0x80)
		text++;
	return (*text == '\0');
}

/* The percent sign before a zone is escaped, as RFC 6874 says. */
static bool
ipv6_put(struct probe *probe, char *host, struct buf *out)
{
	char *zone = strchr(host, '%');

	if (zone != NULL)
		*zone++ = '\0';
	if (ip_parse(slice_of_text(host)).size != IP_V6_BYTES ||
	    (zone != NULL && !is_plain(zone)))
		return (false);
	probe->zone = zone;
	if (zone != NULL)
		buf_printf(out, "[%s%%25%s]", host, zone);
	else
		buf_printf(out, "[%s]", host);
	return (true);
}

/* Go reads "10.0.0.010" as decimal numbers, and libcurl would as octal ones. */
static bool
ipv4_put(const char *host, struct buf *out)
{
	unsigned long parts[4];

	for (size_t i = 0; i < 4; i++) {
		size_t size = strspn(host, DIGITS);

		parts[i] = strtoul(host, NULL, 10);
		if (size == 0 || parts[i] > UINT8_MAX ||
		    host[size] != (i < 3 ? '.' : '\0'))
			return (false);
		host += size + 1;
	}
	buf_printf(
	    out, "%lu.%lu.%lu.%lu", parts[0], parts[1], parts[2], parts[3]);
	return (true);
}

/* International names are looked up in their ASCII form. libcurl finds that
 * only in some builds and locales. The rules are the transitional ones of
 * UTS 46, as in Consul 1.8.7: "straße" is "strasse". */
static bool
name_put(const char *host, struct buf *out)
{
	uint8_t *ascii = NULL;
	bool is_good;

	if (!is_ascii(host)) {
		if (idn2_lookup_u8((const uint8_t *)host, &ascii,
			IDN2_TRANSITIONAL) != IDN2_OK)
			return (false);
		host = (const char *)ascii;
	}
	is_good = host[0] != '\0' && is_plain(host);
	if (is_good)
		buf_put_text(out, host);
	idn2_free(ascii);
	return (is_good);
}

/* `host` has no brackets. An empty one means this machine. */
static bool
host_put(
    struct probe *probe, struct slice host, struct buf *out, struct buf *why)
{
	char *text =
	    probe_text_of(probe, host.size > 0 ? host : SLICE("127.0.0.1"));
	bool is_good;

	probe->zone = NULL;
	is_good = strchr(text, ':') != NULL
		      ? ipv6_put(probe, text, out)
		      : ipv4_put(text, out) || name_put(text, out);
	if (is_good && slice_find(host, '\0', 0) == SIZE_MAX)
		return (true);
	return (FAIL(why, false, "dial %s: lookup %.*s: no such host",
	    dial_network(probe), SLICE_ARGS(host)));
}

/* --- Ports. --- */

/* Returns the port if a line like "http 80/tcp www" has the name, or -1. */
static long
service_read(char *line, const char *name, const char *network)
{
	char *rest, *word, *number, *end;
	long port;

	line[strcspn(line, "#\n")] = '\0';
	word = strtok_r(line, " \t", &rest);
	if (word == NULL || (number = strtok_r(NULL, " \t", &rest)) == NULL)
		return (-1);
	port = strtol(number, &end, 10);
	if (*end != '/' || strcmp(end + 1, network) != 0)
		return (-1);
	while (word != NULL && strcasecmp(word, name) != 0)
		word = strtok_r(NULL, " \t", &rest);
	return (word != NULL ? port : -1);
}

/* Reads the file itself, because getservbyname() may wait for a directory
 * server while all other checks wait for us. */
static long
service_find(struct probe *probe, const char *name, const char *network)
{
	FILE *file = fopen("/etc/services", "re");
	char line[1024];
	long port = -1;

	if (file == NULL) {
		probe_note_error(probe, errno);
		return (-1);
	}
	while (port < 0 && fgets(line, sizeof(line), file) != NULL)
		port = service_read(line, name, network);
	fclose(file);
	return (port);
}

/* A port is a number or the name of a service. An empty one is 0. */
static bool
port_find(struct probe *probe, struct slice text, long *port, struct buf *why)
{
	const char *name = probe_text_of(probe, text);
	const char *network = dial_network(probe);
	char *end;

	*port = strtol(name, &end, 10);
	if (*end != '\0' && (*port = service_find(probe, name, network)) < 0)
		buf_printf(why, "dial %s: address %s/%s: unknown port", network,
		    network, name);
	else if (*port < 0 || *port > UINT16_MAX)
		buf_printf(
		    why, "dial %s: address %s: invalid port", network, name);
	else
		return (true);
	return (false);
}

/* --- Addresses and URLs. --- */

bool
address_to_url(
    struct probe *probe, struct slice address, struct buf *out, struct buf *why)
{
	struct slice host, port;
	long number;

	buf_put_text(
	    out, check_may_use_tls(&probe->request.check) ? "https" : "http");
	buf_put_text(out, "://");
	if (!probe_split(address, &host, &port, why) ||
	    !port_find(probe, port, &number, why) ||
	    !host_put(probe, host, out, why))
		return (false);
	buf_printf(out, ":%ld", number);
	return (true);
}

/* Undoes the escapes in the host of a URL. An IPv6 address has only the one
 * before its zone, and a bare percent sign is accepted there too. */
static struct slice
host_decode(struct probe *probe, struct slice host)
{
	bool is_ipv6 = slice_find(host, ':', 0) != SIZE_MAX;
	char *text = probe_text_of(probe, host);
	size_t size = 0;

	for (size_t i = 0; i < host.size; i++) {
		int byte = host.data[i] == '%' && i + 2 < host.size
			       ? hex_byte(host.data[i + 1], host.data[i + 2])
			       : -1;
		bool is_escape = is_ipv6 ? byte == '%' : byte >= 0;

		text[size++] = (char)(is_escape ? byte : host.data[i]);
		i += is_escape ? 2 : 0;
	}
	return (slice(text, size));
}

/* Appends what comes before the host. For Go the last "@" ends the user and
 * password, and for libcurl the first. */
static void
head_put(struct slice head, struct buf *out)
{
	for (size_t i = 0; i < head.size; i++) {
		if (head.data[i] == '@' && i + 1 < head.size)
			buf_put_text(out, "%40");
		else
			buf_put_u8(out, head.data[i]);
	}
}

bool
address_adapt_url(
    struct probe *probe, struct slice url, struct buf *out, struct buf *why)
{
	struct slice authority = probe_url_authority(url);
	struct slice host = probe_url_host(url);
	size_t begin = (size_t)(authority.data - url.data);
	size_t brackets = host.data == authority.data ? 0 : 2;
	long port;

	if (authority.size == 0) {
		buf_put_slice(out, url);
		return (true);
	}
	head_put(slice_head(url, begin), out);
	if (!port_find(probe, probe_url_port(url), &port, why) ||
	    !host_put(probe, host_decode(probe, host), out, why))
		return (false);
	buf_put_slice(out, slice_tail(url, begin + host.size + brackets));
	return (true);
}
