/*
 * Any bytes as the replies of a whole look-up in EC2, and as a file of
 * profiles. The first byte chooses the source of credentials and the type of
 * address. The replies follow, each ended by `|`, with a first byte that
 * chooses the status. No request is made. The settings of cloud_input.h may
 * follow.
 *
 * Decoder  gossipd/finder/aws*.c gossipd/finder/lookup.c
 * Links    tests/fuzz/cloud_input.c
 */
#include <assert.h>
#include <string.h>

#include "cloud_input.h"
#include "gossipd/finder/aws.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static struct slice rest;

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
	static const long statuses[] = { 200, 400, 401, 403, 404, 429, 500,
		503 };
	size_t end = slice_find(rest, '|', 1);

	assert(strncmp(request->url, "http://127.0.0.1/", 17) == 0);
	assert(strpbrk(request->url, " \r\n?#") == NULL);
	for (size_t i = 0; i < WEB_HEADERS_MAX; i++)
		assert(request->headers[i] == NULL ||
		       strpbrk(request->headers[i], "\r\n") == NULL);
	if (end == SIZE_MAX)
		return (lookup_fail(lookup, "no reply"));
	reply->status = statuses[rest.data[0] % 8];
	reply->body = slice(
	    arena_text(&lookup->arena, slice(rest.data + 1, end - 1)), end - 1);
	rest = slice_tail(rest, end + 1);
	lookup->is_throttled =
	    request->is_throttled != NULL && request->is_throttled(reply);
	return (true);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static bool (*const sources[])(struct aws *) = { aws_fetch_instance,
		aws_fetch_container, aws_fetch_web_identity };
	static const char *const types[] = { NULL, "public_v4", "public_v6" };
	struct lookup lookup = { .line = { .tag_key = "k", .tag_value = "v" } };
	struct aws aws = { .lookup = &lookup, .source = "the test" };
	struct aws_profile profile = { .name = "default" };

	if (size < 2)
		return (0);
	aws.ec2_url = aws.sts_url = aws.metadata_url = "http://127.0.0.1";
	aws.container_url = "http://127.0.0.1/";
	aws.fetch = sources[data[0] % 3];
	aws.task_url = data[0] % 3 != 0 ? aws.metadata_url : NULL;
	lookup.line.addr_type = types[data[0] / 3 % 3];
	rest = cloud_input_begin(slice(data + 1, size - 1));
	cloud_input_prepare(aws_prepare);
	(void)aws_profile_read(&lookup, rest, &profile);
	cloud_input_finish(&lookup, aws_find(&lookup, &aws));
	return (0);
}
