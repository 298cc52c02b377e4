/* Whose an entry of a server's own table is. */
#include "common/log/log.h"
#include "healthd/core/id_owner.h"
#include "tests/lib/tap.h"

#define T(text)	 slice_of_text(text)
#define ID	 SLICE("app")
#define CHECK_ID SLICE("service:app")

static const struct local_config config = { .output_max = 4096 };
static const struct agent_sender unknown, nearby = { .is_local = true };
static struct agent_sender direct, forwarded, other;
static struct instant now;
static struct local local;

static void
begin(const struct agent_sender *sender, enum source source)
{
	struct check_type ttl = { .ttl = SECONDS(10) };
	const struct service_definition d = {
		.id = ID, .name = T("web"), .checks = { &ttl, 1 }
	};
	const struct service_registration r = {
		.definition = &d, .source = source, .sender = *sender
	};
	struct buf why = {};

	local_init(&local, &config, 1);
	CHECK_EQ(local_register_service(&local, &r, now, &why), ERR_OK);
	buf_deinit(&why);
}

/* A check must have the claim of its service. */
static int
kind_for(const struct agent_sender *sender)
{
	struct id_owner service = id_owner_of(&local, sender, false, ID);
	struct id_owner check = id_owner_of(&local, sender, true, CHECK_ID);

	return (service.kind == check.kind ? (int)service.kind : -1);
}

static void
the_claim_follows_the_origin(void)
{
	const struct {
		const struct agent_sender *origin;
		enum source source;
		int direct, forwarded, other;
	} rows[] = {
		{ &nearby, SOURCE_API, ID_OWNER_FOREIGN, ID_OWNER_BARRED,
		    ID_OWNER_BARRED },
		{ &direct, SOURCE_API, ID_OWNER_CALLER, ID_OWNER_CALLER,
		    ID_OWNER_FOREIGN },
		{ &unknown, SOURCE_API, ID_OWNER_UNCLEAR, ID_OWNER_UNCLEAR,
		    ID_OWNER_UNCLEAR },
		{ &unknown, SOURCE_FILE, ID_OWNER_FOREIGN, ID_OWNER_BARRED,
		    ID_OWNER_BARRED },
	};

	for (size_t i = 0; i < COUNT_OF(rows); i++) {
		begin(rows[i].origin, rows[i].source);
		CHECK_EQ(kind_for(&nearby), ID_OWNER_CALLER);
		CHECK_EQ(kind_for(&unknown), ID_OWNER_CALLER);
		CHECK_EQ(kind_for(&direct), rows[i].direct);
		CHECK_EQ(kind_for(&forwarded), rows[i].forwarded);
		CHECK_EQ(kind_for(&other), rows[i].other);
		local_deinit(&local);
	}
}

static void
a_request_may_name_its_node(void)
{
	struct agent_sender sender = forwarded;

	begin(&nearby, SOURCE_API);
	sender.node = T("s1");
	CHECK_EQ(kind_for(&sender), ID_OWNER_CALLER);
	sender = nearby;
	sender.node = SHARED_NODE;
	CHECK_EQ(kind_for(&sender), ID_OWNER_BARRED);
	local_deinit(&local);
}

static void
a_deregistered_entry_has_no_owner(void)
{
	begin(&nearby, SOURCE_API);
	CHECK(
	    slice_is(id_owner_of(&local, &nearby, true, CHECK_ID).name, "web"));
	CHECK_EQ(id_owner_of(&local, &nearby, true, ID).kind, ID_OWNER_NONE);
	local_deregister_service(&local, ID);
	CHECK_EQ(kind_for(&nearby), ID_OWNER_NONE);
	CHECK_EQ(kind_for(&forwarded), ID_OWNER_NONE);
	local_deinit(&local);
}

int
main(void)
{
	direct = (struct agent_sender){ .is_remote = true,
		.address = T("192.0.2.1") };
	forwarded = direct;
	forwarded.is_forwarded = true;
	other = forwarded;
	other.address = T("192.0.2.2");

	log_set_level(LOG_LEVEL_NONE);
	RUN(the_claim_follows_the_origin);
	RUN(a_request_may_name_its_node);
	RUN(a_deregistered_entry_has_no_owner);
	return (tap_done());
}
