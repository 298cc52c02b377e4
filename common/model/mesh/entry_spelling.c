/* Finds misspelled hostnames and paths; see entry_spelling.h. */
#include <ctype.h>
#include <string.h>

#include "common/base/host_port.h"
#include "common/base/ip.h"
#include "common/base/url.h"
#include "entry_spelling.h"
#include "entry_types.h"
#include "entry_words.h"
#include "mesh_fields.h"

#define VALUE_BYTES_SHOWN 512
#define HOST_SEPARATORS	  ", \t"

struct warnings {
	struct arena *arena; /* lent by the caller */
	struct slice_list texts;
};

static bool
is_full(const struct warnings *w)
{
	return (w->texts.count == MESH_WARNINGS_MAX);
}

static const char *
quoted(struct warnings *w, struct slice value)
{
	return (entry_quote(w->arena, slice_at_most(value, VALUE_BYTES_SHOWN)));
}

static void
warning_add(struct warnings *w, const char *field, struct slice value,
    const char *fault, struct slice advice)
{
	if (w->texts.count == 0)
		w->texts.items = arena_array(
		    w->arena, MESH_WARNINGS_MAX, sizeof(*w->texts.items));
	w->texts.items[w->texts.count++] =
	    arena_printf(w->arena, "%s %s %s; write %.*s", field,
		quoted(w, value), fault, SLICE_ARGS(advice));
}

/* --- Hostnames. --- */

/* A Host header has an IPv6 address in brackets, and a Destination without. */
enum ipv6_form { IPV6_IN_BRACKETS, IPV6_BARE };

/* Returns the host of a text that may be a URL or have a port. */
static struct slice
host_of(struct slice text, enum ipv6_form form, struct arena *arena)
{
	const uint8_t *scheme_end = memmem(text.data, text.size, "://", 3);
	struct host_and_port parts;

	if (scheme_end != NULL)
		text = slice_tail(text, (size_t)(scheme_end - text.data) + 3);
	text = slice_take_field(&text, '/');
	if (!ip_is_valid(text) && !slice_ends_with(text, SLICE("]")) &&
	    host_port_split(text, &parts))
		text = parts.host;
	if (slice_find(text, ':', 0) == SIZE_MAX)
		return (text);
	text = slice_trim(text, "[]");
	return (form == IPV6_BARE
		    ? text
		    : arena_printf(arena, "[%.*s]", SLICE_ARGS(text)));
}

/* Take the next of several hosts that commas or blanks separate. */
static struct slice
word_take(struct slice *rest)
{
	struct slice all = slice_trim(*rest, HOST_SEPARATORS);
	size_t size = 0;

	while (size < all.size && memchr(HOST_SEPARATORS, all.data[size],
				      sizeof(HOST_SEPARATORS) - 1) == NULL)
		size++;
	*rest = slice_tail(all, size);
	return (slice_head(all, size));
}

static bool
is_ascii(struct slice text)
{
	for (size_t i = 0; i < text.size; i++)
		if (!isascii(text.data[i]))
			return (false);
	return (true);
}

/* Returns what to write instead of a hostname, or nothing if it is right. */
static struct slice
host_advice(struct warnings *w, struct slice written, enum ipv6_form form)
{
	struct slice rest = written, word;
	struct buf advice = { 0 };
	size_t count = 0;

	if (!is_ascii(written))
		return (SLICE("the bare hostname in Punycode (xn--...)"));
	while ((word = word_take(&rest)).size > 0) {
		struct slice host = host_of(word, form, w->arena);

		if (slice_equal(host, written))
			return (SLICE(""));
		if (host.size > 0)
			buf_printf(&advice, "%s%s", count++ > 0 ? " and " : "",
			    quoted(w, host));
	}
	if (count == 0)
		buf_put_text(&advice, "the name of a host");
	if (count > 1)
		buf_put_text(&advice, " separately");
	return (arena_take(w->arena, &advice));
}

static void
host_check(struct warnings *w, const char *field, struct slice written,
    enum ipv6_form form)
{
	struct slice advice;

	if (written.size == 0 || is_full(w))
		return;
	advice = host_advice(w, written, form);
	if (advice.size > 0)
		warning_add(w, field, written,
		    "never matches, because it is not a bare hostname", advice);
}

static void
addresses_check(struct warnings *w, struct slice_list all)
{
	for (size_t i = 0; i < all.count; i++)
		host_check(
		    w, "the Destination address", all.items[i], IPV6_BARE);
}

/* --- Paths. --- */

/* Returns a path as clients send it. Characters that only some clients encode,
 * such as "|", stay as they are. */
static struct slice
path_encoded(struct slice path, struct arena *arena)
{
	struct buf out = { 0 };

	url_escape(&out, path, "!$%&'()*+,/:;=@[\\]^`{|}");
	return (arena_take(arena, &out));
}

static void
path_check(struct warnings *w, const struct gateway_path_match *p)
{
	struct slice right;

	if (slice_equal_fold(p->match, SLICE("regex")) || is_full(w))
		return;
	right = path_encoded(p->value, w->arena);
	if (slice_ends_with(right, SLICE("/*")))
		warning_add(w, "the path", p->value,
		    "misses requests, because * is not a wildcard there",
		    arena_printf(w->arena, "the prefix %s",
			quoted(w, slice_head(right, right.size - 1))));
	else if (!slice_equal(right, p->value))
		warning_add(w, "the path", p->value,
		    "misses requests, because clients send it percent-encoded",
		    slice_of_text(quoted(w, right)));
}

/* --- Entries. --- */

struct slice_list
entry_misspellings(const struct config_entry *e, struct arena *arena)
{
	struct warnings w = { arena };

	for (size_t i = 0; i < e->gateway_listeners.count; i++)
		host_check(&w, "the listener's hostname",
		    e->gateway_listeners.items[i].hostname, IPV6_IN_BRACKETS);
	for (size_t i = 0; i < e->hostnames.count; i++)
		host_check(&w, "the hostname", e->hostnames.items[i],
		    IPV6_IN_BRACKETS);
	for (size_t i = 0; i < e->rules.count; i++) {
		const struct gateway_rule *rule = &e->rules.items[i];

		for (size_t k = 0; k < rule->matches.count; k++)
			path_check(&w, &rule->matches.items[k].path);
	}
	if (e->destination != NULL)
		addresses_check(&w, e->destination->addresses);
	return (w.texts);
}

struct slice_list
entry_misspelled_addresses(struct slice_list all, struct arena *arena)
{
	struct warnings w = { arena };

	addresses_check(&w, all);
	return (w.texts);
}
