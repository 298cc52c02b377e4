/*
 * Collects the head of an HTTP answer, and judges it by Go's rules; see
 * prober.h. libcurl has a status as soon as the first line has come, and
 * accepts much that Go refuses: it even takes a garbled status line for 200.
 *
 * Source  Go 1.15: net/http (ReadResponse, readTransfer) and net/textproto
 * Tests   tests/compat/exchanges.py
 */
#include <ctype.h>

#include "common/codec/json.h"
#include "healthd/core/probe_text.h"
#include "prober.h"

#define HEAD_BYTES_MAX	  (10 << 20) /* as in Go; most libcurls stop earlier */
#define HTTP_SWITCHING	  101	     /* the only final status below 200 */
#define STATUS_DIGITS	  3
#define LENGTH_DIGITS_MAX 18 /* more may not fit into 63 bits */

/* Take the next line, and return it without its end. */
static struct slice
line_take(struct slice *rest)
{
	size_t end = slice_find(*rest, '\n', 0);
	struct slice line = end == SIZE_MAX ? *rest : slice_head(*rest, end);

	*rest = slice_tail(*rest, end == SIZE_MAX ? rest->size : end + 1);
	if (slice_ends_with(line, SLICE("\r")))
		line.size--;
	return (line);
}

/* Append Go's text for a fault with the part that has it. Returns false. */
static bool
refuse(const char *fault, struct slice part, struct buf *why)
{
	buf_printf(why, "%s ", fault);
	buf_put_quoted(why, part);
	return (false);
}

static bool
is_number(struct slice text)
{
	for (size_t i = 0; i < text.size; i++)
		if (!isdigit(text.data[i]))
			return (false);
	return (text.size > 0);
}

/* --- The status line. --- */

static bool
is_version(struct slice text)
{
	const struct slice name = SLICE("HTTP/");
	size_t dot = slice_find(text, '.', 0);

	return (slice_starts_with(text, name) && dot != SIZE_MAX &&
		is_number(slice_tail(slice_head(text, dot), name.size)) &&
		is_number(slice_tail(text, dot + 1)));
}

struct slice
head_status_text(struct slice head)
{
	struct slice line = line_take(&head);
	size_t at = slice_find(line, ' ', 0);

	while (at < line.size && line.data[at] == ' ')
		at++;
	return (slice_tail(line, at < line.size ? at : line.size));
}

static bool
status_read(struct slice line, long *status, struct buf *why)
{
	size_t space = slice_find(line, ' ', 0);
	struct slice code = head_status_text(line);
	size_t end = slice_find(code, ' ', 0);

	if (space == SIZE_MAX)
		return (refuse("malformed HTTP response", line, why));
	if (end != SIZE_MAX)
		code.size = end;
	if (code.size != STATUS_DIGITS || !is_number(code))
		return (refuse("malformed HTTP status code", code, why));
	if (!is_version(slice_head(line, space)))
		return (refuse(
		    "malformed HTTP version", slice_head(line, space), why));
	*status = 0;
	for (size_t i = 0; i < code.size; i++)
		*status = *status * 10 + (code.data[i] - '0');
	return (true);
}

/* --- The headers. --- */

/* A line that begins with a blank continues the header before it. */
static bool
lines_are_good(struct slice rest, struct buf *why)
{
	struct slice line = line_take(&rest);

	for (bool is_first = true; line.size > 0; is_first = false) {
		bool is_good = isblank(line.data[0])
				   ? !is_first
				   : slice_find(line, ':', 0) != SIZE_MAX;

		if (!is_good)
			return (
			    refuse("malformed MIME header line:", line, why));
		line = line_take(&rest);
	}
	return (true);
}

bool
head_next(struct slice *rest, struct slice name, struct slice *value)
{
	while (rest->size > 0)
		if (probe_header_read(line_take(rest), name, value))
			return (true);
	return (false);
}

/* The only encoding that Go knows is "chunked". */
static bool
encoding_read(struct slice rest, bool *is_chunked, struct buf *why)
{
	const struct slice name = SLICE("Transfer-Encoding");
	struct slice value;

	if (!head_next(&rest, name, &value))
		return (true);
	if (!slice_equal_fold(value, SLICE("chunked")))
		return (refuse("unsupported transfer encoding:", value, why));
	if (head_next(&rest, name, &value))
		return (refuse("too many transfer encodings:", value, why));
	*is_chunked = true;
	return (true);
}

static bool
length_is_good(struct slice rest, bool is_needed, struct buf *why)
{
	const struct slice name = SLICE("Content-Length");
	struct slice first, other;

	if (!head_next(&rest, name, &first))
		return (true);
	while (head_next(&rest, name, &other))
		if (!slice_equal(first, other))
			return (refuse("http: message cannot contain multiple "
				       "Content-Length headers; got",
			    other, why));
	while (first.size > 1 && first.data[0] == '0')
		first = slice_tail(first, 1);
	if (is_needed && first.size > 0 &&
	    (!is_number(first) || first.size > LENGTH_DIGITS_MAX))
		return (refuse("bad Content-Length", first, why));
	return (true);
}

/* Read the status from a complete head. Returns false, and the reason in *why,
 * if Go would refuse the head. */
static bool
head_read(struct slice head, long *status, struct buf *why)
{
	struct slice line = line_take(&head);
	bool has_encodings = !slice_starts_with(line, SLICE("HTTP/1.0 "));
	bool is_chunked = false, has_body;
	long code = 0;

	if (!status_read(line, &code, why) || !lines_are_good(head, why) ||
	    (has_encodings && !encoding_read(head, &is_chunked, why)))
		return (false);
	has_body = code >= 200 && code != 204 && code != 304;
	if (!length_is_good(head, has_body && !is_chunked, why))
		return (false);
	*status = code;
	return (true);
}

/* --- The transfer. --- */

static bool
is_complete(const struct buf *head)
{
	return (slice_ends_with(buf_slice(head), SLICE("\n\r\n")) ||
		slice_ends_with(buf_slice(head), SLICE("\n\n")));
}

bool
head_add(struct probe *probe, struct slice line)
{
	long status = 0;

	if (probe->status != 0)
		return (true); /* a trailer */
	if (is_complete(&probe->head))
		buf_reset(&probe->head);
	if (probe->head.size + line.size > HEAD_BYTES_MAX)
		return (FAIL(&probe->head_fault, false,
		    "server response headers exceeded %d bytes",
		    HEAD_BYTES_MAX));
	buf_put_slice(&probe->head, line);
	/* libcurl has no status while a proxy answers to CONNECT. */
	curl_easy_getinfo(probe->easy, CURLINFO_RESPONSE_CODE, &status);
	if (status == 0 || !is_complete(&probe->head))
		return (true);
	if (!head_read(buf_slice(&probe->head), &status, &probe->head_fault))
		return (false);
	if (status >= 200 || status == HTTP_SWITCHING)
		probe->status = status;
	return (true);
}

bool
head_fault(struct probe *probe, CURLcode code, struct buf *out)
{
	if (probe->head_fault.size > 0)
		buf_printf(out, HTTP_BROKEN "%s", buf_text(&probe->head_fault));
	else if (probe->status == 0 && code == CURLE_OK)
		buf_put_text(out, HTTP_BROKEN "unexpected EOF");
	else if (probe->status == 0 && code == CURLE_OUT_OF_MEMORY)
		buf_printf(out, HTTP_BROKEN "a header is longer than %d bytes",
		    CURL_MAX_HTTP_HEADER);
	else
		return (dial_fault(probe, code, out));
	return (true);
}
