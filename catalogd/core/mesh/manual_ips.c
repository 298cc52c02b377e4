/*
 * Manual addresses; see manual_ips.h.
 *
 * Tests  tests/catalogd/virtual_ips_test.c
 */
#include "catalogd/core/store/ip_owners.h"
#include "common/model/mesh/virtual_ip.h"
#include "manual_ips.h"
#include "virtual_ips.h"
#include "virtual_names.h"

static const struct manual_ip *
manual_find(const struct virtual_ip *ip, struct slice address)
{
	for (size_t i = 0; i < ip->manual.count; i++)
		if (slice_equal(ip->manual.items[i].address, address))
			return (&ip->manual.items[i]);
	return (NULL);
}

/* Returns the row that has this manual address, or NULL. */
static const struct virtual_ip *
holder_find(const struct state *s, struct slice address)
{
	const struct row *row;

	STATE_EACH(s, ORDER_VIRTUAL_IPS, SLICE(""), row)
		if (manual_find(VIRTUAL_IP_OF(row), address) != NULL)
			return (VIRTUAL_IP_OF(row));
	return (NULL);
}

/* Take all of the addresses from a row. */
static void
holder_strip(struct state *s, const struct virtual_ip *old,
    const struct slice_list *addresses)
{
	struct virtual_ip ip = *old;

	ip.manual.items =
	    arena_array(&s->arena, old->manual.count, sizeof(struct manual_ip));
	ip.manual.count = 0;
	for (size_t i = 0; i < old->manual.count; i++)
		if (!slices_have(addresses, old->manual.items[i].address))
			ip.manual.items[ip.manual.count++] =
			    old->manual.items[i];
	virtual_ip_put(s, &ip);
}

/* The table is searched only for addresses that are new to the service. */
static void
holders_strip(struct state *s, const struct virtual_ip *taker,
    const struct slice_list *addresses, struct manual_ips_reply *reply)
{
	struct peered_name *names =
	    arena_array(&s->arena, addresses->count, sizeof(*names));
	size_t count = 0;

	for (size_t i = 0; i < addresses->count; i++) {
		const struct virtual_ip *holder;

		if (manual_find(taker, addresses->items[i]) != NULL)
			continue;
		holder = holder_find(s, addresses->items[i]);
		if (holder == NULL)
			continue;
		names[count++].service.name = holder->service;
		holder_strip(s, holder, addresses);
	}
	reply->former_owners.items = names;
	reply->former_owners.count = count;
}

/* A claim that is repeated keeps its index, unless another service has claimed
 * the address since. Kubernetes repeats it for each pod at each reconciliation. */
static uint64_t
claim_index(struct state *s, const struct virtual_ip *ip, struct slice address)
{
	const struct manual_ip *old = manual_find(ip, address);

	if (old != NULL &&
	    slice_equal_fold(
		ip->service, ip_owners_find(s, &s->arena, address, NULL, NULL)))
		return (old->index);
	return (s->index);
}

static void
claims_store(struct state *s, const struct virtual_ip *old,
    const struct slice_list *addresses)
{
	bool has_changed = old->manual.count != addresses->count;
	struct virtual_ip ip = *old;

	ip.manual.items =
	    arena_array(&s->arena, addresses->count, sizeof(struct manual_ip));
	ip.manual.count = addresses->count;
	for (size_t i = 0; i < addresses->count; i++) {
		struct manual_ip *claim = &ip.manual.items[i];

		claim->address = addresses->items[i];
		claim->index = claim_index(s, old, claim->address);
		has_changed |= claim->index == s->index;
	}
	if (has_changed)
		virtual_ip_put(s, &ip);
}

enum err
manual_ips_apply(struct state *s, const struct manual_ips_request *q,
    struct manual_ips_reply *reply)
{
	struct slice_list addresses = q->addresses;
	int bits = q->is_only_block_reserved ? virtual_ips_block(s)
					     : VIRTUAL_RANGE_BITS;
	const struct virtual_ip *ip;

	if (virtual_ip_check_manual(&addresses, bits, &s->arena, &s->why) !=
	    ERR_OK)
		return (ERR_REFUSED);
	reply->is_found = virtual_names_find(s, &s->arena, q->service).size > 0;
	if (!reply->is_found)
		return (ERR_OK);
	if (!virtual_ips_are_on(s)) {
		if (addresses.count == 0)
			return (ERR_OK);
		virtual_ips_settle(s);
	}
	ip = virtual_ip_find(s, &s->arena, q->service);
	if (ip == NULL)
		return (state_refuse(s, "no free virtual IP address is left"));
	holders_strip(s, ip, &addresses, reply);
	claims_store(s, ip, &addresses);
	return (ERR_OK);
}
