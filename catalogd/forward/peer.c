/* Calls to other agents; see peer.h. */
#include "catalogd/catalogd.h"
#include "common/model/errors.h"
#include "peer.h"

static uint64_t
ask(struct catalogd *c, struct peer_forward *wanted, enum method method,
    struct duration deadline, answer_fn *done, void *arg)
{
	wanted->method = slice_of_text(method_rows[method].name);
	return (edge_ask(c->daemon->edges[DAEMON_raftd], METHOD_Peer_Forward,
	    &peer_forward_type, wanted, deadline, done, arg));
}

uint64_t
peer_ask_bytes(struct catalogd *c, struct slice address, enum method method,
    struct slice body, struct duration deadline, answer_fn *done, void *arg)
{
	struct peer_forward wanted = { .address = address, .body = body };

	return (ask(c, &wanted, method, deadline, done, arg));
}

uint64_t
peer_ask(struct catalogd *c, struct slice address, enum method method,
    const void *request, struct duration deadline, answer_fn *done, void *arg)
{
	struct buf body = { 0 };
	uint64_t ask;

	type_encode(method_rows[method].request, request, &body);
	ask = peer_ask_bytes(
	    c, address, method, buf_slice(&body), deadline, done, arg);
	buf_deinit(&body);
	return (ask);
}

uint64_t
peer_ask_remote(const struct wan_server *s, enum method method,
    struct slice body, struct duration deadline, answer_fn *done, void *arg)
{
	struct peer_forward wanted = {
		.address = s->address, .body = body, .datacenter = s->datacenter
	};

	return (ask(s->owner, &wanted, method, deadline, done, arg));
}

/* --- Errors. --- */

struct slice
peer_failure(const struct answer *answer)
{
	switch (answer->err) {
	case ERR_REFUSED:
		return (answer->text);
	case ERR_PEER_GONE:
		return (SLICE("rpc error making call: EOF"));
	case ERR_FULL:
		return (PEER_RATE_EXCEEDED);
	default:
		return (slice_of_text(err_text(answer->err)));
	}
}

bool
peer_lacks_method(struct slice why)
{
	enum error_kind kind = error_kind(why);

	return (kind == ERROR_NO_METHOD || kind == ERROR_OTHER_BUILD);
}

bool
peer_was_not_sent(struct slice why)
{
	return (error_kind(why) == ERROR_NOT_SENT);
}

bool
peer_has_turned_away(struct slice why)
{
	return (error_kind(why) == ERROR_TURNED_AWAY);
}

bool
peer_is_broken(struct slice why)
{
	return (error_kind(why) == ERROR_BROKEN);
}

bool
peer_is_late(struct slice why)
{
	return (slice_is(error_cause(why), err_text(ERR_TIMEOUT)));
}

bool
peer_is_unreached(struct slice why)
{
	return (peer_was_not_sent(why) || peer_has_turned_away(why) ||
		peer_is_broken(why) || peer_is_late(why));
}
