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

struct slice
virtual_ip_claimable(struct slice text, struct arena *arena)
{
	uint64_t number;

	if (virtual_ip_parse(text, &number))
		return (SLICE(""));
	return (ip_text(ip_unmap(ip_parse(text)), arena));
}
