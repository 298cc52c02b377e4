/* Splits the names of questions into their parts; see dns_question.h. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "common/base/hex.h"
#include "dns_question.h"

struct labels {
	const uint8_t *name;
	size_t count;
	uint8_t offset[DNS_LABELS_MAX];
};

static struct slice
label_at(const struct labels *l, size_t i)
{
	const uint8_t *label = &l->name[l->offset[i]];

	assert(i < l->count);
	return (slice(label + 1, label[0]));
}

static void
labels_split(struct slice prefix, struct labels *l)
{
	l->name = prefix.data;
	l->count = 0;
	for (size_t at = 0; at < prefix.size; at += 1U + prefix.data[at])
		l->offset[l->count++] = (uint8_t)at;
}

/* --- Presentation form (miekg/dns msg.go, UnpackDomainName). --- */

static size_t
byte_print(uint8_t byte, char *out)
{
	if (byte < ' ' || byte > '~') {
		/* The buffer has room for a NUL: see text_join(). */
		return ((size_t)snprintf(out, 5, "\\%03u", byte));
	}
	if (strchr(". '@;()\"\\", byte) == NULL) {
		out[0] = (char)byte;
		return (1);
	}
	out[0] = '\\';
	out[1] = (char)byte;
	return (2);
}

/* Append the labels first..last-1, with dots between, to q->text at *used. */
static struct slice
text_join(struct question *q, size_t *used, const struct labels *l,
    size_t first, size_t last)
{
	size_t start = *used;

	for (size_t i = first; i < last; i++) {
		struct slice label = label_at(l, i);

		if (i > first)
			q->text[(*used)++] = '.';
		for (size_t j = 0; j < label.size; j++) {
			assert(*used + 5 <= sizeof(q->text));
			*used += byte_print(label.data[j], &q->text[*used]);
		}
	}
	return (slice(&q->text[start], *used - start));
}

/* --- Addresses in names. --- */

static bool
hex_decode(struct slice digits, uint8_t *out)
{
	if (digits.size % 2 != 0)
		return (false);
	for (size_t i = 0; i < digits.size; i += 2) {
		int byte = hex_byte(digits.data[i], digits.data[i + 1]);

		if (byte < 0)
			return (false);
		out[i / 2] = (uint8_t)byte;
	}
	return (true);
}

/* 4.3.2.1.in-addr.arpa (RFC 1035 3.5); no leading zeros. */
static bool
reverse_ipv4(const struct labels *l, uint8_t *out)
{
	if (l->count != 4)
		return (false);
	for (size_t i = 0; i < 4; i++) {
		struct slice label = label_at(l, 3 - i);
		unsigned value = 0;

		if (label.size == 0 || label.size > 3 ||
		    (label.size > 1 && label.data[0] == '0'))
			return (false);
		for (size_t j = 0; j < label.size; j++) {
			if (label.data[j] < '0' || label.data[j] > '9')
				return (false);
			value = value * 10 + (label.data[j] - '0');
		}
		if (value > 255)
			return (false);
		out[i] = (uint8_t)value;
	}
	return (true);
}

/* f.e.d....ip6.arpa (RFC 3596 2.5). */
static bool
reverse_ipv6(const struct labels *l, uint8_t *out)
{
	uint8_t digits[32];

	if (l->count != 32)
		return (false);
	for (size_t i = 0; i < 32; i++) {
		struct slice label = label_at(l, 31 - i);

		if (label.size != 1)
			return (false);
		digits[i] = label.data[0];
	}
	return (hex_decode(slice(digits, sizeof(digits)), out));
}

static void
route_reverse(struct slice name, struct question *q)
{
	static const uint8_t in_addr[] = "\7in-addr\4arpa";
	static const uint8_t ip6[] = "\3ip6\4arpa";
	struct labels labels;
	size_t prefix;

	q->kind = QUESTION_REVERSE;
	if (name_ends_with(name, slice(in_addr, sizeof(in_addr)), &prefix)) {
		labels_split(slice_head(name, prefix), &labels);
		if (reverse_ipv4(&labels, q->address))
			q->address_size = 4;
	} else if (name_ends_with(name, slice(ip6, sizeof(ip6)), &prefix)) {
		labels_split(slice_head(name, prefix), &labels);
		if (reverse_ipv6(&labels, q->address))
			q->address_size = 16;
	}
}

/* The owner of the answer is under `domain`, even if the question was under
 * `alt_domain`. */
static void
route_address(const struct dns_zone *zone, struct slice prefix,
    const struct labels *l, size_t count, struct question *q)
{
	struct slice digits;

	q->kind = QUESTION_INVALID;
	if (count != 1)
		return;
	digits = label_at(l, 0);
	/* Consul dns.go, doDispatch: it halves the number of digits and rounds
	 * down. So nine digits are an invalid name, but ten get an empty
	 * answer. */
	if (digits.size / 2 != 4 && digits.size / 2 != 16) {
		q->kind = QUESTION_EMPTY;
		return;
	}
	if (!hex_decode(digits, q->address) ||
	    prefix.size + zone->domain.size > DNS_NAME_BYTES_MAX)
		return;
	q->kind = QUESTION_ADDRESS;
	q->address_size = digits.size / 2;
	memcpy(q->owner.data, prefix.data, prefix.size);
	memcpy(
	    &q->owner.data[prefix.size], zone->domain.data, zone->domain.size);
	q->owner.size = prefix.size + zone->domain.size;
}

/* --- Under our zone. --- */

struct keyword {
	const char *text;
	enum question_kind kind;
};

static const struct keyword keywords[] = {
	{ "service", QUESTION_SERVICE },
	{ "connect", QUESTION_CONNECT },
	{ "ingress", QUESTION_INGRESS },
	{ "node", QUESTION_NODE },
	{ "query", QUESTION_QUERY },
	{ "addr", QUESTION_ADDRESS },
};

static const struct keyword *
keyword_find(struct slice label)
{
	for (size_t i = 0; i < COUNT_OF(keywords); i++)
		if (slice_is(label, keywords[i].text))
			return (&keywords[i]);
	return (NULL);
}

static bool
is_underscored(struct slice label)
{
	return (label.size > 0 && label.data[0] == '_');
}

/* Find the rightmost keyword: *count labels stand before it, and the datacenter
 * may follow at label *suffix. */
static enum question_kind
keyword_split(
    const struct labels *l, uint16_t type, size_t *count, size_t *suffix)
{
	for (size_t i = l->count; i-- > 0;) {
		const struct keyword *k = keyword_find(label_at(l, i));

		*count = i;
		*suffix = i + 1;
		if (k != NULL)
			return (k->kind);
		/* In RFC 2782's form "service" may be left out. */
		if (type == DNS_SRV && is_underscored(label_at(l, i))) {
			*count = i + 1;
			return (QUESTION_SERVICE);
		}
	}
	*count = 0;
	return (QUESTION_INVALID);
}

/* tag.service, or _service._tag */
static void
route_service(
    const struct labels *l, size_t count, size_t *used, struct question *q)
{
	struct slice name, tag;

	q->kind = QUESTION_SERVICE;
	if (count == 2 && is_underscored(label_at(l, 0)) &&
	    is_underscored(label_at(l, 1))) {
		name = text_join(q, used, l, 0, 1);
		tag = text_join(q, used, l, 1, 2);
		q->name = slice_tail(name, 1);
		q->tag = slice_tail(tag, 1);
		if (slice_is(q->tag, "tcp"))
			q->tag = SLICE("");
		return;
	}
	q->name = text_join(q, used, l, count - 1, count);
	q->tag = text_join(q, used, l, 0, count - 1);
}

static bool
is_place_word(struct slice label)
{
	return (slice_is(label, "dc") || slice_is(label, "ns") ||
		slice_is(label, "ap"));
}

/* Read the labels from `first` on: a datacenter, or pairs such as "dc2.dc" and
 * "default.ns". Returns false if they name no place that can exist here. */
static bool
place_read(const struct dns_zone *zone, const struct labels *l, size_t first,
    size_t *used, struct question *q)
{
	size_t datacenter = l->count - first == 1 ? first : SIZE_MAX;

	if (datacenter == SIZE_MAX && (l->count - first) % 2 != 0)
		return (false);
	for (size_t i = first; i + 1 < l->count; i += 2) {
		struct slice word = label_at(l, i + 1);

		if (slice_is(word, "dc") && datacenter == SIZE_MAX)
			datacenter = i;
		else if (!is_place_word(word) || slice_is(word, "dc") ||
			 !slice_is(label_at(l, i), "default"))
			return (false);
	}
	q->datacenter = datacenter == SIZE_MAX
			    ? zone->datacenter
			    : text_join(q, used, l, datacenter, datacenter + 1);
	return (true);
}

/* "consul", "service.consul", "dc2.consul" and "service.dc2.consul" only have
 * names below them. The same holds with "_tcp" in place of "service" (RFC
 * 2782), and for "dc.consul" and "ns.dc2.dc.consul". */
static void
route_parent(
    const struct dns_zone *zone, const struct labels *l, struct question *q)
{
	size_t used = 0, first = 0;

	if (l->count > 0 &&
	    (keyword_find(label_at(l, 0)) != NULL ||
		is_underscored(label_at(l, 0)) ||
		(l->count % 2 != 0 && is_place_word(label_at(l, 0)))))
		first = 1;
	/* "_web._tcp" has only SRV records, but must exist for other types. */
	if (l->count >= 2 && is_underscored(label_at(l, 0)) &&
	    is_underscored(label_at(l, 1)))
		first = 2;
	if (place_read(zone, l, first, &used, q))
		q->kind = QUESTION_PARENT;
}

static void
route_keyword(
    const struct dns_zone *zone, struct slice prefix, struct question *q)
{
	struct labels labels;
	size_t count, suffix, used = 0;
	enum question_kind kind;

	labels_split(prefix, &labels);
	kind = keyword_split(&labels, q->type, &count, &suffix);
	q->kind = QUESTION_INVALID;
	if (count == 0) {
		route_parent(zone, &labels, q);
		return;
	}
	if (kind == QUESTION_ADDRESS) { /* its datacenter is ignored */
		route_address(zone, prefix, &labels, count, q);
		return;
	}
	if (!place_read(zone, &labels, suffix, &used, q))
		return;
	q->kind = kind;
	if (kind == QUESTION_SERVICE)
		route_service(&labels, count, &used, q);
	else if (kind == QUESTION_CONNECT || kind == QUESTION_INGRESS)
		q->name = text_join(q, &used, &labels, count - 1, count);
	else
		q->name = text_join(q, &used, &labels, 0, count);
}

/* Take a name for NAME.virtual, with a place after it, if it has that form. */
static void
route_virtual(
    const struct dns_zone *zone, struct slice prefix, struct question *q)
{
	struct labels labels;
	size_t suffix, used = 0;

	labels_split(prefix, &labels);
	suffix = labels.count;
	while (suffix > 0 && !slice_equal(label_at(&labels, suffix - 1),
				 QUESTION_VIRTUAL_LABEL))
		suffix--;
	q->may_be_parent = q->kind == QUESTION_PARENT;
	if (suffix == 0 || (q->may_be_parent && suffix < labels.count) ||
	    !place_read(zone, &labels, suffix, &used, q))
		return;
	q->kind = QUESTION_VIRTUAL;
	q->name = text_join(q, &used, &labels, 0, suffix - 1);
}

/* Take a name for NAME.service.PORT.port, or for a parent of such a name, if it
 * has that form with a place after it. `at` is the index of the label "port". */
static void
route_port_at(const struct dns_zone *zone, const struct labels *l, size_t at,
    struct question *q)
{
	size_t used = 0;

	if ((at >= 2 && !slice_is(label_at(l, at - 2), "service")) ||
	    !place_read(zone, l, at + 1, &used, q))
		return;
	if (at <= 2) {
		q->kind = QUESTION_PARENT;
		return;
	}
	route_service(l, at - 2, &used, q);
	q->port = text_join(q, &used, l, at - 1, at);
}

static void
route_port(const struct dns_zone *zone, struct slice prefix, struct question *q)
{
	struct labels labels;

	labels_split(prefix, &labels);
	/* "port.consul" exists even if no datacenter is called so. */
	if (q->kind != QUESTION_INVALID && labels.count != 1)
		return;
	for (size_t i = labels.count; i-- > 0 && q->port.size == 0;)
		if (slice_equal(label_at(&labels, i), QUESTION_PORT_LABEL))
			route_port_at(zone, &labels, i, q);
}

/* "virtual" and "port" are no keywords, since a service or a datacenter may be
 * called so. They count only in names that would otherwise have no records. */
static void
route_zone(const struct dns_zone *zone, struct slice prefix, struct question *q)
{
	route_keyword(zone, prefix, q);
	if (q->kind == QUESTION_INVALID || q->kind == QUESTION_PARENT)
		route_virtual(zone, prefix, q);
	if (q->kind == QUESTION_INVALID || q->kind == QUESTION_PARENT)
		route_port(zone, prefix, q);
}

bool
zone_find(const struct dns_zone *zone, struct slice name, size_t *prefix)
{
	const struct dns_name *zones[] = { &zone->domain, &zone->alt_domain };
	bool is_found = false;

	for (size_t i = 0; i < 2; i++) {
		size_t at;

		if (zones[i]->size == 0 ||
		    !name_ends_with(
			name, slice(zones[i]->data, zones[i]->size), &at))
			continue;
		if (!is_found || at < *prefix)
			*prefix = at;
		is_found = true;
	}
	return (is_found);
}

struct slice
question_domain(const struct dns_zone *zone, struct slice name)
{
	size_t prefix = 0;

	if (zone->keeps_alt_domain && zone_find(zone, name, &prefix))
		return (slice_tail(name, prefix));
	return (slice(zone->domain.data, zone->domain.size));
}

void
question_route(const struct dns_zone *zone, struct slice name, uint16_t type,
    struct question *q)
{
	static const uint8_t arpa[] = "\4arpa";
	size_t prefix;

	q->type = type;
	q->name = q->tag = q->port = q->datacenter = SLICE("");
	q->address_size = 0;
	q->may_be_parent = false;
	q->source[0] = '\0';
	if (zone_find(zone, name, &prefix)) {
		if (type == DNS_SOA)
			q->kind = QUESTION_SOA;
		else if (type == DNS_NS)
			q->kind = QUESTION_NS;
		else if (type == DNS_AXFR)
			q->kind = QUESTION_TRANSFER;
		else
			route_zone(zone, slice_head(name, prefix), q);
	} else if (name_ends_with(name, slice(arpa, sizeof(arpa)), &prefix)) {
		route_reverse(name, q);
	} else {
		q->kind = QUESTION_REFUSED;
	}
}

/* Make a slice of from->text point into to->text. */
static struct slice
moved(struct slice s, const struct question *from, struct question *to)
{
	const char *data = (const char *)s.data;

	if (data < from->text || data >= from->text + sizeof(from->text))
		return (s);
	return (slice(&to->text[data - from->text], s.size));
}

void
question_copy(struct question *to, const struct question *from)
{
	*to = *from;
	to->name = moved(from->name, from, to);
	to->tag = moved(from->tag, from, to);
	to->port = moved(from->port, from, to);
	to->datacenter = moved(from->datacenter, from, to);
}
