/*
 * Any bytes as a kubeconfig, and as the replies of a whole look-up. A NUL ends
 * each reply, and a first byte of `!` or `?` makes its status 410 or 403.
 *
 * Links    gossipd/finder/k8s*.c gossipd/finder/lookup.c
 */
#include <assert.h>
#include <string.h>

#include "gossipd/finder/k8s.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static struct slice replies;

bool
web_ask(struct lookup *lookup, const struct web_request *request,
    struct web_reply *reply)
{
	struct slice body = replies;

	assert(strpbrk(request->url, " \r\n#") == NULL);
	if (replies.size == 0)
		return (lookup_fail(lookup, "no more replies"));
	body.size = strnlen((const char *)replies.data, replies.size);
	replies = slice_tail(replies, body.size + (body.size < replies.size));
	reply->status = 200;
	if (body.size > 0 && strchr("!?", body.data[0]) != NULL) {
		reply->status = body.data[0] == '!' ? 410 : 403;
		body = slice_tail(body, 1);
	}
	reply->body = slice(arena_text(&lookup->arena, body), body.size);
	return (true);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct lookup lookup = { .line.is_host_network = size % 2 };
	struct k8s_access access = { .source = "/nonexistent/config" };

	if (!k8s_kubeconfig(&lookup, slice(data, size), &access))
		assert(lookup.why.size > 0);
	else if (access.request.headers[0] != NULL)
		assert(strpbrk(access.request.headers[0], "\r\n") == NULL);
	buf_reset(&lookup.why);
	access.server = "https://127.0.0.1:1";
	replies = slice(data, size);
	if (k8s_find(&lookup, &access))
		assert(
		    (lookup.address_count > 0) == (lookup.addresses.size > 0));
	else
		assert(lookup.why.size > 0);
	buf_deinit(&lookup.why);
	buf_deinit(&lookup.addresses);
	arena_deinit(&lookup.arena);
	return (0);
}
