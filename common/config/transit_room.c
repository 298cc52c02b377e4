/* Derives the bounds on replies from the memory; see transit_room.h. */
#include <inttypes.h>
#include <sys/param.h>

#include "cache_room.h"
#include "common/base/limits.h"
#include "transit_room.h"

#define MIB	      ((uint64_t)1 << 20)
#define RESERVE_SHARE 8
#define DAEMONS_BYTES (16 * MIB) /* of all six, without their data */
#define COST_TENTHS   24	 /* the reply, and its JSON */
#define LEFT_SHARE    8		 /* is left even beside an oversized state */

struct transit_room
transit_room(const struct config *config, uint64_t memory)
{
	size_t share = cache_room(config, memory).transit;
	struct transit_room room = { .memory = memory };

	room.share = MAX(MIN(share, IPC_BACKLOG_HUGE_BYTES), 1);
	room.reserve = (size_t)MIN(memory / RESERVE_SHARE, IPC_BACKLOG_BYTES);
	room.reserve = MAX(room.reserve, room.share);
	room.medium = MAX(MIN(share, IPC_HUGE_BYTES), IPC_FRAME_BYTES_MAX);
	return (room);
}

uint64_t
transit_room_left(const struct transit_room *room, size_t state_size)
{
	uint64_t used = MIN(DAEMONS_BYTES + state_size, room->memory);

	return (MAX(room->memory - used, room->memory / LEFT_SHARE));
}

uint64_t
transit_room_cost(size_t reply_size)
{
	return ((uint64_t)reply_size * COST_TENTHS / 10);
}

size_t
transit_room_reply_max(const struct transit_room *room, size_t state_size)
{
	uint64_t fits = transit_room_left(room, state_size) / COST_TENTHS * 10;

	return ((size_t)MIN(fits, IPC_REPLY_BYTES_MAX));
}

void
transit_room_refuse(const struct transit_room *room, const char *precision,
    uint64_t size, size_t reply_max, struct buf *why)
{
	buf_printf(why,
	    "the response is %s%" PRIu64
	    " MiB, but the limit for one response is "
	    "%zu MiB",
	    precision, size / MIB, reply_max >> 20);
	if (reply_max == IPC_REPLY_BYTES_MAX)
		buf_put_text(why, ": request less data at a time");
	else
		buf_printf(why,
		    " on an agent with %" PRIu64 " MiB of memory: request less "
		    "data at a time, or give that agent more memory",
		    room->memory / MIB);
}
