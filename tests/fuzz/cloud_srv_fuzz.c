/*
 * Any bytes as a resolver's reply to provider=srv, and to its questions for the
 * addresses of targets. No question is sent.
 *
 * Links    gossipd/finder/srv*.c gossipd/finder/lookup.c
 */
#include <assert.h>
#include <string.h>

#include "gossipd/finder/srv.h"

#define REPLY_BYTES_MAX 4096 /* the time grows with the square */

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static struct slice reply;

int
res_nquery(res_state resolver, const char *name, int class, int type,
    unsigned char *room, int size)
{
	(void)resolver, (void)class;
	assert(name[0] != '\0');
	assert((size_t)size >= reply.size);
	memcpy(room, reply.data, reply.size);
	return (type == ns_t_a ? (int)reply.size : -1);
}

static void
reply_try(const char *resolver)
{
	struct lookup lookup = {
		.line.resolver = resolver,
		.deadline = instant_add(instant_now(), LOOKUP_TIME_MAX),
	};
	struct srv srv = { .resolver.nscount = 1 };

	if (!srv_reply_read(&lookup, &srv, reply))
		assert(lookup.why.size > 0);
	assert((lookup.address_count > 0) == (lookup.addresses.size > 0));
	arena_deinit(&lookup.arena);
	buf_deinit(&lookup.addresses);
	buf_deinit(&lookup.why);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (size == 0 || size > REPLY_BYTES_MAX)
		return (0);
	reply = slice(data, size);
	reply_try(NULL);
	reply_try("127.0.0.1");
	return (0);
}
