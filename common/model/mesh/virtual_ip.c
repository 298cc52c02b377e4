/* Virtual addresses and their numbers; see virtual_ip.h. */
#include <arpa/inet.h>

#include "common/base/ip.h"
#include "virtual_ip.h"

#define RANGE_START 0xf0000000U

struct slice
virtual_ip_text(uint64_t number, struct arena *arena)
{
	uint32_t address = htonl(RANGE_START | (uint32_t)number);

	return (ip_text(ip_of_bytes(slice(&address, sizeof(address))), arena));
}

bool
virtual_ip_parse(struct slice text, uint64_t *number)
{
	struct ip ip = ip_unmap(ip_parse(text));
	struct reader r = reader(slice(ip.bytes, ip.size));
	uint32_t address = read_be32(&r);

	if (!reader_done(&r) || address < RANGE_START)
		return (false);
	*number = address - RANGE_START;
	return (true);
}

static uint64_t
block_size(int bits)
{
	return (UINT64_C(1) << (32 - bits));
}

int
virtual_ip_block(uint64_t counter)
{
	int bits = VIRTUAL_FIRST_BITS;

	while (bits > VIRTUAL_RANGE_BITS &&
	       counter >= block_size(bits) - VIRTUAL_BLOCK_SPARE)
		bits--;
	return (bits);
}

int
virtual_ip_block_of_reply(uint64_t reserved_bits)
{
	if (reserved_bits < VIRTUAL_RANGE_BITS ||
	    reserved_bits > VIRTUAL_FIRST_BITS)
		return (VIRTUAL_RANGE_BITS);
	return ((int)reserved_bits);
}

bool
virtual_ip_is_reserved(struct slice text, int bits)
{
	uint64_t number;

	return (virtual_ip_parse(text, &number) && number < block_size(bits));
}

struct slice
virtual_ip_claimable(struct slice text, int bits, struct arena *arena)
{
	if (virtual_ip_is_reserved(text, bits))
		return (SLICE(""));
	return (ip_text(ip_unmap(ip_parse(text)), arena));
}

enum err
virtual_ip_check_manual(struct slice_list *addresses, int bits,
    struct arena *arena, struct buf *why)
{
	struct slice *texts;

	if (addresses->count > VIRTUAL_IP_MANUAL_MAX)
		return (FAIL(why, ERR_INVALID,
		    "a service may have at most %d manually assigned virtual "
		    "IP addresses",
		    VIRTUAL_IP_MANUAL_MAX));
	texts = arena_array(arena, addresses->count, sizeof(*texts));
	for (size_t i = 0; i < addresses->count; i++) {
		struct slice given = addresses->items[i];

		texts[i] = virtual_ip_claimable(given, bits, arena);
		if (texts[i].size == 0)
			return (FAIL(why, ERR_INVALID,
			    "\"%.*s\" must be a valid IP address, and must be "
			    "outside the range 240.0.0.0/%d",
			    SLICE_ARGS(slice_at_most(given, INET6_ADDRSTRLEN)),
			    bits));
	}
	addresses->items = texts;
	slices_sort_unique(texts, &addresses->count);
	return (ERR_OK);
}
