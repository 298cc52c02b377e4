/* Hides secrets in texts; see secret.h. */
#include <ctype.h>
#include <string.h>

#include "secret.h"

static const struct slice words[] = { SLICE("key"), SLICE("token"),
	SLICE("secret"), SLICE("passw"), SLICE("authorization"),
	SLICE("cookie") };

static bool
contains_fold(struct slice text, struct slice word)
{
	for (size_t i = 0; i + word.size <= text.size; i++)
		if (slice_equal_fold(
			slice_head(slice_tail(text, i), word.size), word))
			return (true);
	return (false);
}

bool
secret_is_named(struct slice name)
{
	for (size_t i = 0; i < COUNT_OF(words); i++)
		if (contains_fold(name, words[i]))
			return (true);
	return (false);
}

/* --- Fields in the format of hashicorp/go-discover. --- */

static void
skip_blanks(struct slice *rest)
{
	while (rest->size > 0 && isspace(rest->data[0]))
		*rest = slice_tail(*rest, 1);
}

/* Take the text up to a blank or to `end` (unless 0), except within quotes. */
static struct slice
take_item(struct slice *rest, uint8_t end)
{
	struct slice item;
	bool is_quoted = false;
	size_t size = 0;

	for (; size < rest->size; size++) {
		uint8_t c = rest->data[size];

		if (c == '"')
			is_quoted = !is_quoted;
		else if (is_quoted && c == '\\' && size + 1 < rest->size)
			size++;
		else if (!is_quoted && (isspace(c) || (end != 0 && c == end)))
			break;
	}
	item = slice_head(*rest, size);
	*rest = slice_tail(*rest, size);
	return (item);
}

void
secret_put_fields(struct buf *out, struct slice text)
{
	const char *gap = "";
	bool was_hidden = false;

	for (skip_blanks(&text); text.size > 0; skip_blanks(&text)) {
		struct slice name = take_item(&text, '='), value;

		skip_blanks(&text);
		if (text.size == 0 || text.data[0] != '=') {
			/* A word without `=` may be the rest of a secret that
			 * has blanks but no quotes. */
			if (was_hidden)
				continue;
			buf_printf(out, "%s%.*s", gap, SLICE_ARGS(name));
			gap = " ";
			continue;
		}
		text = slice_tail(text, 1);
		skip_blanks(&text);
		value = take_item(&text, 0);
		was_hidden = secret_is_named(name) || secret_is_named(value);
		buf_printf(out, "%s%.*s=", gap, SLICE_ARGS(name));
		buf_put_slice(out, was_hidden ? SLICE(SECRET_HIDDEN) : value);
		gap = " ";
	}
}

/* --- URLs. --- */

/* Position of the first character that is in `ends`, or the text's size. */
static size_t
find_any(struct slice text, const char *ends)
{
	size_t at = text.size;

	for (; *ends != '\0'; ends++) {
		size_t found = slice_find(text, (uint8_t)*ends, 0);

		if (found < at)
			at = found;
	}
	return (at);
}

static void
put_query(struct buf *out, struct slice query)
{
	while (query.size > 0) {
		size_t size = find_any(query, "&;#");
		struct slice pair = slice_head(query, size);
		size_t equal = slice_find(pair, '=', 0);

		if (equal != SIZE_MAX &&
		    secret_is_named(slice_head(pair, equal))) {
			buf_put_slice(out, slice_head(pair, equal + 1));
			buf_put_text(out, SECRET_HIDDEN);
		} else {
			buf_put_slice(out, pair);
		}
		query = slice_tail(query, size);
		if (query.size > 0) {
			buf_put_u8(out, query.data[0]);
			query = slice_tail(query, 1);
		}
	}
}

/* Whether the text is a host, with or without a port of digits. */
static bool
is_host_and_port(struct slice text)
{
	size_t at = text.size;

	while (at > 0 && isdigit(text.data[at - 1]))
		at--;
	if (at > 0 && at < text.size && text.data[at - 1] == ':')
		return (true);
	return (slice_find(text, ':', 0) == SIZE_MAX ||
		slice_ends_with(text, SLICE("]")));
}

/* Returns the position of the "@" after user and password, or SIZE_MAX. People
 * forget to escape "/", "?" and "#" in passwords. So a later "@" counts too if
 * the port makes no sense, or if a "#" follows the host directly. */
static size_t
find_user_end(struct slice rest)
{
	struct slice authority = slice_head(rest, find_any(rest, "/?#"));
	size_t at = slice_find_last(authority, '@');
	struct slice host = slice_tail(authority, at == SIZE_MAX ? 0 : at + 1);

	if (!is_host_and_port(host) ||
	    slice_starts_with(slice_tail(rest, authority.size), SLICE("#")))
		return (slice_find_last(rest, '@'));
	return (at);
}

void
secret_put_url(struct buf *out, struct slice url)
{
	size_t colon = slice_find(url, ':', 0), host = 0, end, question;

	if (colon != SIZE_MAX && colon < find_any(url, "/?#") &&
	    slice_starts_with(slice_tail(url, colon), SLICE("://")))
		host = colon + 3;
	buf_put_slice(out, slice_head(url, host));
	url = slice_tail(url, host);
	end = find_user_end(url);
	if (end != SIZE_MAX) {
		buf_put_text(out, SECRET_HIDDEN);
		url = slice_tail(url, end);
	}
	question = slice_find(url, '?', 0);
	if (question == SIZE_MAX)
		question = url.size;
	else
		question++;
	buf_put_slice(out, slice_head(url, question));
	put_query(out, slice_tail(url, question));
}

bool
secret_equal(struct slice a, struct slice b)
{
	volatile uint8_t difference = 0;

	if (a.size != b.size)
		return (false);
	for (size_t i = 0; i < a.size; i++)
		difference |= a.data[i] ^ b.data[i];
	return (difference == 0);
}

void
secret_wipe(struct buf *secret)
{
	if (secret->size > 0)
		explicit_bzero(secret->data, secret->size);
	buf_deinit(secret);
}
