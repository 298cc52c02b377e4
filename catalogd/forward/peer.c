/* Calls to other agents; see peer.h. */
#include <string.h>

#include "catalogd/catalogd.h"
#include "common/ipc/status.h"
#include "peer.h"

#define MAKING "rpc error making call: "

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
		return (SLICE(MAKING "EOF"));
	case ERR_FULL:
		return (PEER_RATE_EXCEEDED);
	default:
		return (slice_of_text(err_text(answer->err)));
	}
}

bool
peer_says(struct slice why, const char *words)
{
	return (why.size > 0 &&
		memmem(why.data, why.size, words, strlen(words)) != NULL);
}

bool
peer_lacks_method(struct slice why)
{
	return (peer_says(why, "rpc: can't find ") ||
		peer_says(why, "two daemons are of different builds"));
}

bool
peer_was_not_sent(struct slice why)
{
	while (slice_starts_with(why, SLICE(MAKING)))
		why = slice_tail(why, SLICE(MAKING).size);
	return (slice_starts_with(why, PEER_NOT_SENT));
}

bool
peer_has_turned_away(struct slice why)
{
	while (slice_starts_with(why, SLICE(MAKING)))
		why = slice_tail(why, SLICE(MAKING).size);
	return (slice_starts_with(why, SLICE("server ")) &&
		slice_ends_with(why, SLICE(TURNED_AWAY_END)) &&
		peer_says(why, TURNED_AWAY_WORDS));
}

/* A bare "EOF" would also match the syntax errors of filters. */
bool
peer_is_broken(struct slice why)
{
	static const char *const broken[] = { ": EOF", "unexpected EOF",
		"stream closed", "session shutdown", "keepalive timeout",
		"connection write timeout" };

	for (size_t i = 0; i < sizeof(broken) / sizeof(*broken); i++)
		if (slice_ends_with(why, slice_of_text(broken[i])))
			return (true);
	return (false);
}
