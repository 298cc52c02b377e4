/* Virtual and manual addresses in the state machine. */
#include "catalogd/core/mesh/virtual_ips.h"

#include "catalogd/core/fsm/growth.h"
#include "catalogd/core/sharing/shared_rows.h"
#include "catalogd/core/store/ip_owners.h"
#include "common/model/mesh/virtual_ip.h"
#include "fixture.h"
#include "twin.h"

#define CLUSTER_IP "10.96.0.7"
#define NAMES	   12
#define SEEDS	   8
#define STEPS	   400

static struct world w;

static const char *
name_of(size_t i)
{
	return (arena_text(&w.arena, arena_printf(&w.arena, "s%zu", i)));
}

static struct node_service
proxy_of(const char *id, const char *destination, const char *mode)
{
	return ((struct node_service){ .kind = T("connect-proxy"),
	    .id = T(id),
	    .service = T("proxy"),
	    .port = 20000,
	    .proxy = { .destination_service_name = T(destination),
		.mode = T(mode) } });
}

static struct register_request
registration_of(struct node_service *service)
{
	return ((struct register_request){ .datacenter = T("dc1"),
	    .node = T("n"),
	    .address = T("10.0.0.1"),
	    .service = service });
}

static void
instance_put(struct node_service service)
{
	struct register_request r = registration_of(&service);

	apply(&w, FSM_REGISTER, &register_request_type, &r);
	CHECK(!w.result.is_refused);
}

static void
tagged_put(const char *name, const char *tag, const char *address)
{
	struct service_address_entry item = { T(tag),
		{ .address = T(address) } };
	struct node_service proxy = proxy_of(name, name, "");

	proxy.tagged_addresses.items = &item;
	proxy.tagged_addresses.count = 1;
	instance_put(proxy);
}

static void
entry_do(const char *op, struct config_entry entry)
{
	apply(&w, FSM_CONFIG_ENTRY, &config_entry_request_type,
	    &(struct config_entry_request){ .op = T(op), .entry = entry });
	CHECK(!w.result.is_refused);
}

static void
resolver_do(const char *op, const char *name)
{
	entry_do(op, (struct config_entry){
			 .kind = T("service-resolver"), .name = T(name) });
}

static void
gateway_put(const char *service)
{
	struct linked_service link = { .name = T(service) };

	entry_do(
	    "upsert", (struct config_entry){ .kind = T("terminating-gateway"),
			  .name = T("exit"),
			  .services = { &link, 1 } });
}

static void
intention_put(const char *destination)
{
	struct intention it = { .id = T("aaaaaaaa-0000-4000-8000-000000000001"),
		.source_ns = T("default"),
		.source_name = T("caller"),
		.destination_ns = T("default"),
		.destination_name = T(destination),
		.action = T("allow") };

	apply(&w, FSM_INTENTION, &intention_request_type,
	    &(struct intention_request){ .op = T("update"), .intention = &it });
	CHECK(!w.result.is_refused);
}

static void
manual_put(const char *name, const char *address)
{
	struct slice text = T(address);

	apply(&w, FSM_VIRTUAL_IP | FSM_IGNORE_UNKNOWN, &manual_ips_request_type,
	    &(struct manual_ips_request){
		.service = T(name), .addresses = { &text, 1 } });
}

static void
turn_on(void)
{
	entry_do("upsert", (struct config_entry){ .kind = T("proxy-defaults"),
			       .name = T("global"),
			       .mode = T("transparent") });
}

/* Returns 0 if the service has no row, or an idle one. */
static uint64_t
number_of(const char *name)
{
	const struct virtual_ip *ip = virtual_ip_find(&w.s, &w.arena, T(name));

	return (ip != NULL && ip->idle_since == 0 ? ip->number : 0);
}

/* Returns the number in the only tagged address of an instance, or 0. */
static uint64_t
tag_of(const char *id)
{
	const struct service_row *s =
	    SERVICE_OF(service_find(&w.s, &w.arena, T("n"), T(id)));
	uint64_t number = 0;

	if (s->address_count == 1)
		CHECK(virtual_ip_parse(s->addresses[0].value.address, &number));
	return (number);
}

static bool
is_owner(const char *name)
{
	return (slice_is(
	    ip_owners_find(&w.s, &w.arena, T(CLUSTER_IP), NULL, NULL), name));
}

static void
the_first_use_numbers_the_mesh(void)
{
	world_init(&w);
	tagged_put("db", TAG_VIRTUAL_IP, "240.0.1.0");
	service_put(&w, "n", "plain", "plain", 80);
	instance_put(proxy_of("web", "web", "direct"));
	CHECK_EQ(state_count(&w.s, TABLE_VIRTUAL_IPS), 0);
	CHECK_EQ(tag_of("db"), 256);
	instance_put(proxy_of("web", "web", "transparent"));
	CHECK_EQ(tag_of("db"), 1);
	CHECK_EQ(tag_of("web"), 2);
	CHECK_EQ(number_of("plain"), 0);
	tagged_put("db", TAG_VIRTUAL_IP, "240.0.0.2");
	CHECK_EQ(w.s.change_count, 0);
	world_deinit(&w);
}

static void
a_repeated_shared_instance_changes_nothing(void)
{
	struct node_service native = {
		.id = T("db"), .service = T("db"), .connect.native = true
	};

	world_init(&w);
	turn_on();
	CHECK_EQ(node_set(&w.s, &(struct node){ .node = SHARED_NODE }), ERR_OK);
	for (size_t i = 0; i < 2; i++) {
		state_begin(&w.s, ++w.index);
		CHECK_EQ(
		    sharing_service_store(&w.s, SHARED_NODE, &native), ERR_OK);
		virtual_ips_follow(&w.s);
	}
	CHECK_EQ(number_of("db"), 1);
	CHECK_EQ(w.s.change_count, 0);
	world_deinit(&w);
}

static void
entries_and_intentions_refer_to_services(void)
{
	world_init(&w);
	turn_on();
	service_put(&w, "n", "consul", "consul", 8300);
	service_put(&w, "n", "plain", "plain", 80);
	intention_put("*");
	gateway_put("*");
	CHECK_EQ(number_of("plain"), 1);
	gateway_put("outside");
	CHECK_EQ(number_of("plain"), 0);
	CHECK_EQ(number_of("outside"), 2);
	intention_put("DB");
	resolver_do("upsert", "web");
	CHECK_EQ(number_of("web"), 4);
	instance_put(proxy_of("db", "db", ""));
	CHECK(slice_is(virtual_ip_at(&w.s, &w.arena, 3)->service, "db"));
	world_deinit(&w);
}

static void
a_manual_address_is_claimed_again_only_if_it_was_lost(void)
{
	world_init(&w);
	resolver_do("upsert", "web");
	manual_put("web", "::ffff:240.0.0.1");
	CHECK(w.result.is_refused);
	manual_put("web", "::ffff:" CLUSTER_IP);
	manual_put("web", CLUSTER_IP);
	CHECK_EQ(w.s.change_count, 0);
	tagged_put("db", TAG_CLUSTER_IP, CLUSTER_IP);
	CHECK(is_owner("db"));
	manual_put("web", CLUSTER_IP);
	CHECK(is_owner("web"));
	resolver_do("delete", "web");
	resolver_do("upsert", "web");
	CHECK_EQ(number_of("web"), 1);
	CHECK(is_owner("db"));
	world_deinit(&w);
}

static void
the_oldest_idle_row_goes_and_its_number_with_it(void)
{
	world_init(&w);
	turn_on();
	for (size_t i = 0; i < VIRTUAL_IDLE_MAX + 2; i++)
		instance_put(proxy_of("p", name_of(i), ""));
	instance_put(proxy_of("p", name_of(1), ""));
	CHECK_EQ(tag_of("p"), 2);
	instance_put(proxy_of("p", name_of(0), ""));
	CHECK_EQ(tag_of("p"), VIRTUAL_IDLE_MAX + 3);
	world_deinit(&w);
}

/* Returns whether an entry from a leader of this release is accepted. */
static bool
is_accepted(const char *address)
{
	struct slice text = T(address);

	apply(&w, FSM_VIRTUAL_IP | FSM_IGNORE_UNKNOWN, &manual_ips_request_type,
	    &(struct manual_ips_request){ .service = T("web"),
		.addresses = { &text, 1 },
		.is_only_block_reserved = true });
	return (!w.result.is_refused);
}

static void
a_manual_address_lies_outside_the_block(void)
{
	world_init(&w);
	resolver_do("upsert", "web");
	manual_put("web", "241.0.0.7");
	CHECK(w.result.is_refused);
	CHECK(is_accepted("241.0.0.7"));
	CHECK(is_accepted("240.16.0.0"));
	CHECK(!is_accepted("240.15.255.255"));
	virtual_ip_put(
	    &w.s, &(struct virtual_ip){ .service = T(""), .number = 1 << 20 });
	CHECK(!is_accepted("240.16.0.0"));
	CHECK(is_accepted("240.32.0.0"));
	world_deinit(&w);
}

static void
the_numbers_do_not_wrap(void)
{
	world_init(&w);
	virtual_ip_put(&w.s, &(struct virtual_ip){ .service = T(""),
				 .number = VIRTUAL_IP_NUMBER_MAX - 1 });
	instance_put(proxy_of("db", "db", ""));
	tagged_put("web", TAG_VIRTUAL_IP, "240.0.0.1");
	CHECK(slice_is(
	    virtual_ip_text(tag_of("db"), &w.arena), "255.255.255.254"));
	CHECK_EQ(tag_of("web"), 0);
	manual_put("web", CLUSTER_IP);
	CHECK(refused(&w, "no free virtual IP address is left"));
	world_deinit(&w);
}

/* Returns what an entry may add, or SIZE_MAX if the quota refuses it. */
static size_t
charge_of(size_t quota, uint8_t type, const void *request)
{
	const struct headroom room = { .quota = quota, .is_for_member = true };
	struct buf entry = {};
	size_t charge;

	buf_put_u8(&entry, type);
	type_encode_any(fsm_kind_of(type).entry, request, &entry);
	if (!growth_admits(&w.s, &room, buf_slice(&entry), request, &charge))
		charge = SIZE_MAX;
	buf_deinit(&entry);
	return (charge);
}

static void
a_full_state_refuses_only_manual_addresses(void)
{
	struct node_service proxy = proxy_of("web", "web", "transparent");
	struct register_request r = registration_of(&proxy);
	struct slice address = T(CLUSTER_IP);
	struct manual_ips_request manual = { .service = T("web"),
		.addresses = { &address, 1 } };
	size_t size, charge;

	world_init(&w);
	for (size_t i = 0; i < 100; i++)
		instance_put(proxy_of(name_of(i), name_of(i), ""));
	size = state_size(&w.s);
	CHECK(charge_of(size, FSM_REGISTER, &r) != SIZE_MAX);
	charge = charge_of(100 * size, FSM_REGISTER, &r);
	instance_put(proxy);
	CHECK(2 * charge > state_size(&w.s) - size);
	CHECK(charge_of(size, FSM_VIRTUAL_IP | FSM_IGNORE_UNKNOWN, &manual) ==
	      SIZE_MAX);
	world_deinit(&w);
}

/* --- Random histories. --- */

static uint64_t seed;

static size_t
roll(size_t sides)
{
	seed = seed * 6364136223846793005U + 1442695040888963407U;
	return ((size_t)(seed >> 33) % sides);
}

/* Every other name is too long for an idle row, so rows are really deleted. */
static const char *
name_roll(void)
{
	size_t i = roll(NAMES);
	int width = i % 2 == 0 ? 1 : VIRTUAL_IDLE_NAME_BYTES_MAX;

	return (arena_text(&w.arena,
	    arena_printf(&w.arena, "%c%0*zu", "sS"[roll(2)], width, i)));
}

static void
step_roll(void)
{
	const char *name = name_roll(), *id = name_of(roll(6));

	switch (roll(9)) {
	case 0:
	case 1:
		instance_put(
		    proxy_of(id, name, roll(4) == 0 ? "transparent" : ""));
		break;
	case 2:
		service_put(&w, "n", id, name, 80);
		break;
	case 3:
		deregister(&w, "n", roll(4) == 0 ? "" : id, "");
		break;
	case 4:
		resolver_do(roll(4) == 0 ? "upsert" : "delete", name);
		break;
	case 5:
		gateway_put(roll(2) == 0 ? "*" : name);
		break;
	case 6:
		intention_put(name);
		break;
	case 7:
		manual_put(name, CLUSTER_IP);
		break;
	default:
		CHECK(digest_survives_snapshot(&w.s));
		twin_restore(&w.s, &w.s);
	}
}

/* `holders` has the first service that was seen with each number. Returns false
 * if a number has another one now, or two services have the manual address. */
static bool
holders_stay(struct slice *holders, size_t room)
{
	const struct row *row;
	size_t manual_count = 0;

	STATE_EACH(&w.s, ORDER_VIRTUAL_IPS, SLICE(""), row) {
		const struct virtual_ip *ip = VIRTUAL_IP_OF(row);

		if (ip->service.size == 0)
			continue;
		assert(ip->number < room);
		if (holders[ip->number].size == 0)
			holders[ip->number] = arena_copy(&w.arena, ip->service);
		if (!slice_equal_fold(holders[ip->number], ip->service))
			return (false);
		manual_count += ip->manual.count;
	}
	return (manual_count <= 1);
}

/* Returns whether a look at the whole state finds nothing to correct. */
static bool
is_settled(void)
{
	if (!virtual_ips_are_on(&w.s))
		return (!virtual_ips_are_wanted(&w.s));
	state_begin(&w.s, ++w.index);
	virtual_ips_settle(&w.s);
	return (w.s.change_count == 0);
}

static void
no_number_is_ever_reused(void)
{
	const size_t room = (size_t)STEPS * NAMES;

	for (size_t first = 1; first <= SEEDS; first++) {
		struct slice *holders;
		size_t step;

		seed = first;
		world_init(&w);
		holders = arena_array(&w.arena, room, sizeof(*holders));
		for (step = 0; step < STEPS; step++) {
			step_roll();
			if (!holders_stay(holders, room) || !is_settled())
				break;
		}
		if (step < STEPS)
			printf("# seed %zu\n", first);
		CHECK_EQ(step, STEPS);
		CHECK(virtual_ips_counter(&w.s) > NAMES);
		world_deinit(&w);
	}
}

int
main(void)
{
	RUN(the_first_use_numbers_the_mesh);
	RUN(a_repeated_shared_instance_changes_nothing);
	RUN(entries_and_intentions_refer_to_services);
	RUN(a_manual_address_is_claimed_again_only_if_it_was_lost);
	RUN(the_oldest_idle_row_goes_and_its_number_with_it);
	RUN(a_manual_address_lies_outside_the_block);
	RUN(the_numbers_do_not_wrap);
	RUN(a_full_state_refuses_only_manual_addresses);
	RUN(no_number_is_ever_reused);
	return (tap_done());
}
