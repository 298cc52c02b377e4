/* The method table: names, owners and kinds. */
#include "common/codec/type_shape.h"
#include "common/ipc/rpc_methods.h"
#include "common/model/enroll_types.h"
#include "common/model/raft_types.h"
#include "tests/lib/tap.h"

static void
test_every_name_is_found(void)
{
	for (enum method m = 0; m < METHOD_COUNT; m++)
		CHECK_EQ(method_find(slice_of_text(method_rows[m].name)), m);
	CHECK_EQ(method_find(SLICE("KVS.Zork")), METHOD_COUNT);
	CHECK_EQ(method_find(SLICE("")), METHOD_COUNT);
	CHECK_EQ(method_find(SLICE("kvs.get")), METHOD_COUNT);
}

static void
test_rows_are_complete(void)
{
	for (enum method m = 0; m < METHOD_COUNT; m++) {
		const struct method_row *row = &method_rows[m];

		CHECK(row->request != NULL);
		CHECK(row->reply != NULL);
		CHECK(row->from != 0);
		CHECK(row->owner < DAEMON_COUNT);
		/* Only catalogd writes to the Raft log. */
		CHECK(
		    row->kind != METHOD_WRITE || row->owner == DAEMON_catalogd);
	}
	/* Requests that must not be retried: a second one would run the
	 * command, or send the event, again. */
	CHECK(method_rows[METHOD_Agent_RemoteExec].kind == METHOD_LOCAL);
	CHECK(method_rows[METHOD_Serf_FireEvent].kind == METHOD_LOCAL);
	CHECK(method_rows[METHOD_Agent_RegisterService].kind == METHOD_AGAIN);
}

/* Returns whether a struct has room for the private key of Connect's CA: in a
 * field, in the log, in a snapshot, or in a forwarded call. */
static bool
may_carry_key(const struct type *type, int depth)
{
	const struct type *const carriers[] = { &ca_configuration_type,
		&ca_provider_state_type, &ca_root_type, &raft_submit_type,
		&raft_committed_type, &snapshot_bytes_type,
		&snapshot_piece_type, &snapshot_write_type, &peer_forward_type,
		&peer_reply_type };
	const struct shape *shape = type_shape(type);

	for (size_t i = 0; i < sizeof(carriers) / sizeof(*carriers); i++)
		if (type == carriers[i])
			return (true);
	for (size_t i = 0; i < shape->count && depth < TYPE_DEPTH_MAX; i++)
		if (shape->wire[i].type != NULL &&
		    may_carry_key(shape->wire[i].type, depth + 1))
			return (true);
	return (false);
}

static void
test_ca_key_travels_only_between_holders(void)
{
#define X(daemon, how) | FROM(daemon)
	const unsigned holders = 0 CA_KEY_HOLDERS(X);
#undef X

	CHECK(may_carry_key(&ca_request_type, 0));
	for (enum method m = 0; m < METHOD_COUNT; m++) {
		const struct method_row *row = &method_rows[m];

		if (may_carry_key(row->request, 0) ||
		    may_carry_key(row->reply, 0))
			CHECK_EQ(
			    (row->from | FROM_BIT(row->owner)) & ~holders, 0);
	}
}

static void
test_secrets_of_enrollment_travel_only_between_holders(void)
{
#define X(where, daemon, how) | FROM(daemon)
	const unsigned holders = 0 ENROLL_SECRET_HOLDERS(X);
#undef X
	const unsigned relays = FROM(catalogd) | FROM(raftd);

	CHECK_EQ(relays & ~holders, 0);
	for (enum method m = 0; m < METHOD_COUNT; m++) {
		const struct method_row *row = &method_rows[m];
		unsigned ends = row->from | FROM_BIT(row->owner);

		if (row->reply == &join_reply_type ||
		    row->request == &certify_request_type)
			CHECK_EQ(ends & ~relays, 0);
		if (row->reply == &join_token_created_type)
			CHECK_EQ(ends & ~holders, 0);
	}
	CHECK_EQ(method_rows[METHOD_Serf_PrimaryKey].from, FROM(catalogd));
}

static void
test_daemons(void)
{
	CHECK(
	    slice_is(slice_of_text(daemon_name(DAEMON_catalogd)), "catalogd"));
	CHECK(slice_is(slice_of_text(daemon_user(DAEMON_httpd)), "_httpd"));
}

int
main(void)
{
	RUN(test_every_name_is_found);
	RUN(test_rows_are_complete);
	RUN(test_ca_key_travels_only_between_holders);
	RUN(test_secrets_of_enrollment_travel_only_between_holders);
	RUN(test_daemons);
	return (tap_done());
}
