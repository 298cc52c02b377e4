/*
 * Decides whether a call follows a redirect, such as that of a proxy from HTTP
 * to HTTPS.
 *
 * Only the scheme and the port may change. The token thus never goes to another
 * host, and the agent's redirect of "/v1/kv/a/../b" never reaches a key that
 * the user did not name.
 *
 * Source  RFC 9110 15.4
 * Tests   tests/system/commands/http_addr_test.py
 */
#include <string.h>

#include "client_call.h"

#define REDIRECTS_MAX 5

/* Returns the path and the query of a URL, or NULL if it is not one of HTTP. */
static const char *
url_split(struct arena *arena, const char *url, struct call_place *out)
{
	bool is_https = strncmp(url, "https://", strlen("https://")) == 0;
	const char *host;
	size_t size;

	if (!is_https && strncmp(url, "http://", strlen("http://")) != 0)
		return (NULL);
	host = strstr(url, "//") + 2;
	size = strcspn(host, "/");
	out->is_https = is_https;
	out->host = arena_text(arena, slice(host, size));
	return (host + size);
}

static bool
is_same_host(const struct call *call, const char *host)
{
	return (call->client->target.unix_path == NULL &&
		slice_equal_fold(host_without_port(host),
		    host_without_port(call->place.host)));
}

/* libcurl may change the case of escapes such as "%2F". */
static bool
is_same_path(const char *a, const char *b)
{
	size_t digits_left = 0;

	for (; *a != '\0' && *b != '\0'; a++, b++) {
		if (*a != *b &&
		    (digits_left == 0 ||
			!slice_equal_fold(slice(a, 1), slice(b, 1))))
			return (false);
		digits_left = *a == '%' ? 2 : digits_left - (digits_left > 0);
	}
	return (*a == *b);
}

/* Returns why the redirect is not followed, or NULL after setting *to. */
static const char *
objection_find(struct call *call, const char *url, struct call_place *to)
{
	const char *path = url_split(&call->arena, url, to);
	unsigned status = call_status(call);

	if (path == NULL || !is_same_path(path, call->path))
		return ("which is not the path that was requested");
	if (!is_same_host(call, to->host))
		return ("which is another host, so the token is not sent "
			"there; name it in -http-addr if you trust it");
	if (call->place.is_https && !to->is_https)
		return ("which is not encrypted");
	if (status != 307 && status != 308 && strcmp(call->method, "GET") != 0)
		return ("which would turn the request into a GET; name that "
			"address in -http-addr");
	if (call->redirect_count == REDIRECTS_MAX)
		return ("which exceeds the limit on redirects");
	if (call->body_file != NULL &&
	    fseeko(call->body_file, call->body_start, SEEK_SET) != 0)
		return ("but the data to upload cannot be read twice; name "
			"that address in -http-addr");
	return (NULL);
}

bool
call_redirect(struct call *call)
{
	const char *url = NULL, *objection;
	struct call_place to;

	call->client->curl->easy_getinfo(
	    call->easy, CURLINFO_REDIRECT_URL, &url);
	if (url == NULL)
		return (false);
	if ((objection = objection_find(call, url, &to)) != NULL) {
		buf_printf(&call->why,
		    "Unexpected response code: %u (a redirect to %s, %s)",
		    call_status(call), url, objection);
	} else if (!to.is_https || client_target_need_tls(&call->client->target,
				       &call->why) == ERR_OK) {
		call->place = to;
		call->redirect_count++;
		return (true);
	}
	call->is_misdirected = true;
	return (false);
}
