/* Any bytes as a message on an edge: a batch, its frames and their payloads. */
#include <assert.h>
#include <string.h>

#include "common/ipc/ipc_frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

/* Read the payload like calls_receive() and asks_receive(). */
static void
payload_read(const struct frame *frame, struct arena *arena)
{
	const struct type *type = method_rows[frame->head.method].request;
	struct slice payload = frame->payload;
	struct answer answer;
	struct reader rd;
	void *request;

	if (frame->head.kind == FRAME_ANSWER) {
		if (answer_read(payload, arena, &answer) == ERR_OK)
			assert(answer.body.size <= payload.size);
		return;
	}
	if (frame->head.kind == FRAME_CALL && payload.size >= sizeof(int64_t))
		payload = slice_tail(payload, sizeof(int64_t));
	rd = reader(payload);
	request = arena_alloc(arena, type->size);
	if (type_decode(type, &rd, arena, request) == ERR_OK)
		assert(rd.rest.size <= payload.size);
}

static void
names_read(struct slice payload)
{
	struct peer_methods methods;

	if (hello_read(payload, &methods) != ERR_OK)
		return;
	for (size_t i = 0; i < methods.count; i++)
		assert(methods.ours[i] <= METHOD_COUNT);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct reader rd = reader(slice(data, size));
	struct batch_head head;
	struct arena arena = { 0 };
	struct frame frame;

	if (batch_head_read(&rd, &head) != ERR_OK)
		return (0);
	assert(head.magic == BATCH_MAGIC);
	if (rd.rest.size > 0) {
		size_t fits = frames_fit(rd.rest, rd.rest.size);

		assert(fits == rd.rest.size);
	}
	while (rd.rest.size > 0 && frame_read(&rd, &frame) == ERR_OK) {
		assert(frame.head.kind < FRAME_KIND_COUNT);
		assert(frame.payload.size == frame.head.size);
		if (frame.head.kind == FRAME_HELLO)
			names_read(frame.payload);
		else if (frame.head.method < METHOD_COUNT)
			payload_read(&frame, &arena);
		arena_reset(&arena);
	}
	arena_deinit(&arena);
	return (0);
}
