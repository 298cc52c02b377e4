/*
 * Any bytes as a kubeconfig, and as the replies of a whole look-up. A NUL ends
 * each reply, and a first byte of `!`, `?`, `$` or `^` makes its status 410,
 * 403, 401 or 400. No request is made. The settings of cloud_input.h may
 * follow.
 *
 * Decoder  gossipd/finder/k8s*.c gossipd/finder/lookup.c
 * Links    tests/fuzz/cloud_input.c
 */
#include <assert.h>
#include <string.h>

#include "cloud_input.h"
#include "gossipd/finder/k8s.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static struct slice replies;

const char *
__wrap_lookup_variable(struct lookup *lookup, const char *name)
{
	return (cloud_input_variable(lookup, name));
}

const char *
__wrap_lookup_home_file(struct lookup *lookup, const char *name)
{
	return (cloud_input_home_file(lookup, name));
}

bool
__wrap_lookup_file(struct lookup *lookup, const char *path, struct slice *out)
{
	return (cloud_input_file(lookup, path, out));
}

bool
web_ask(struct lookup *lookup, const struct web_request *request,
    struct web_reply *reply)
{
	static const long statuses[UINT8_MAX + 1] = {
		['!'] = 410, ['?'] = 403, ['$'] = 401, ['^'] = 400
	};
	struct slice body = replies;

	assert(strpbrk(request->url, " \r\n#") == NULL);
	if (replies.size == 0)
		return (lookup_fail(lookup, "no more replies"));
	body.size = strnlen((const char *)replies.data, replies.size);
	replies = slice_tail(replies, body.size + (body.size < replies.size));
	reply->status = 200;
	if (body.size > 0 && statuses[body.data[0]] != 0) {
		reply->status = statuses[body.data[0]];
		body = slice_tail(body, 1);
	}
	reply->body = slice(arena_text(&lookup->arena, body), body.size);
	return (true);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct lookup lookup = { .line.is_host_network = size % 2 };
	struct k8s_access access = { .source = "~/config" };

	replies = cloud_input_begin(slice(data, size));
	cloud_input_prepare(k8s_prepare);
	if (!k8s_kubeconfig(&lookup, replies, &access))
		assert(lookup.why.size > 0);
	else if (access.request.headers[0] != NULL)
		assert(strpbrk(access.request.headers[0], "\r\n") == NULL);
	buf_reset(&lookup.why);
	access.server = "https://127.0.0.1:1";
	access.request.headers[0] =
	    size % 3 != 0 ? "Authorization: Bearer token" : NULL;
	cloud_input_finish(&lookup, k8s_find(&lookup, &access));
	return (0);
}
