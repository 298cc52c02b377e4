/* Any bytes as a request that is marked before its token is judged, and as the
 * text of a refusal. */
#include <assert.h>

#include "common/codec/msgpack.h"
#include "common/ipc/mark.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

/* A mark replaces one that the peer has made up, and changes nothing else. */
static void
request_check(struct slice request)
{
	struct kvs_request before, after;
	struct reader in = reader(request);
	struct arena arena = { 0 };
	struct buf marked = { 0 };

	assert(mark_get(request, MARK_CLIENT).size <= request.size);
	mark_put(&marked, request, MARK_AGENT, SLICE("peer"));
	if (!slice_equal(buf_slice(&marked), request))
		assert(
		    slice_is(mark_get(buf_slice(&marked), MARK_AGENT), "peer"));
	/* The judge refuses lists. */
	if (unpack_peek(&in) != TOKEN_ARRAY &&
	    type_decode(&kvs_request_type, &in, &arena, &before) == ERR_OK) {
		assert(
		    slice_is(mark_get(buf_slice(&marked), MARK_AGENT), "peer"));
		assert(type_decode_all(&kvs_request_type, buf_slice(&marked),
			   &arena, &after) == ERR_OK);
		assert(type_equal(&kvs_request_type, &before, &after));
	}
	buf_deinit(&marked);
	arena_deinit(&arena);
}

/* A claim is passed on only with its client. */
static void
cause_check(struct slice cause)
{
	struct slice client = mark_get(cause, MARK_CLIENT);
	struct buf request = { 0 };

	pack_map(&request, 0);
	mark_pass_on(&request, cause);
	assert(slice_equal(mark_get(buf_slice(&request), MARK_CLIENT), client));
	assert(slice_equal(mark_get(buf_slice(&request), MARK_CLAIMED),
	    client.size > 0 ? mark_get(cause, MARK_CLAIMED) : client));
	buf_deinit(&request);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice error = slice(data, size);
	struct slice reason = mark_take_reason(&error);

	assert(error.size + reason.size <= size);
	for (size_t i = 0; i < reason.size; i++)
		assert(reason.data[i] >= ' ');
	request_check(slice(data, size));
	cause_check(slice(data, size));
	return (0);
}
