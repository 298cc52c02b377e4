/* Limits rates of calls; see limiter.h. */
#include <inttypes.h>
#include <string.h>

#include "catalogd/follow/ticket.h"
#include "common/log/log.h"
#include "limiter.h"
#include "peer.h"

#define BURST_S	  10 /* a burst may use the calls of so many seconds */
#define LOG_PAUSE SECONDS(10)

bool
allowance_take(struct allowance *a, double rate, double burst)
{
	struct instant now;

	if (rate < 0)
		return (true);
	now = instant_now();
	if (a->filled_at.ns == 0)
		a->tokens = burst;
	else
		a->tokens +=
		    rate * duration_seconds(instant_since(now, a->filled_at));
	a->filled_at = now;
	if (a->tokens > burst)
		a->tokens = burst;
	if (a->tokens < 1)
		return (false);
	a->tokens -= 1;
	return (true);
}

static bool
is_vital(struct call *call, const void *request)
{
	/* Beginnings of the names of methods. */
	static const char names[][24] = { "ACL.Authorize", "ACL.GetPolicy",
		"ACL.PolicyResolve", "ACL.RoleResolve", "AutoEncrypt.",
		"ConnectCA.Roots", "ConnectCA.Sign", "Coordinate.Update",
		"FederationState.", "Internal.TokenRights", "Operator.",
		"Session.Renew", "Status.", "Views." };
	const char *name = method_rows[call->method].name;
	const struct acl_query *query = request;
	struct view_wish wish;

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (strncmp(name, names[i], strlen(names[i])) == 0)
			return (true);
	if (call->method == METHOD_ACL_TokenRead)
		return (slice_is(query->id_type, "secret"));
	return (wish_take(call, &wish) && wish.follows);
}

static void
excess_log(struct limiter *l, const struct call *call, bool is_enforced)
{
	const struct method_row *row = &method_rows[call->method];
	struct instant now = instant_now();

	l->exceeded++;
	if (instant_before(now, l->silent_until))
		return;
	log_warn("agent.server.rpc-rate-limit",
	    "RPC exceeded allowed rate limit",
	    "rpc=%s limit_type=global/%s limit_enforced=%s count=%" PRIu64,
	    row->name, row->kind == METHOD_WRITE ? "write" : "read",
	    is_enforced ? "true" : "false", l->exceeded);
	l->exceeded = 0;
	l->silent_until = instant_add(now, LOG_PAUSE);
}

bool
limiters_refuse(struct limiters *all, const struct request_limits_keys *keys,
    struct call *call, const void *request)
{
	bool is_write = method_rows[call->method].kind == METHOD_WRITE;
	bool is_enforced = slice_is(keys->mode, "enforcing");
	struct limiter *l = is_write ? &all->writes : &all->reads;
	double rate = is_write ? keys->write_rate : keys->read_rate;
	double burst = rate > 0 && rate * BURST_S < 1 ? 1 : rate * BURST_S;

	if (!is_enforced && !slice_is(keys->mode, "permissive"))
		return (false);
	if (is_vital(call, request) ||
	    allowance_take(&l->allowance, rate, burst))
		return (false);
	excess_log(l, call, is_enforced);
	/* Agents of all versions answer these words with 429. */
	call->is_throttled = is_enforced;
	if (is_enforced)
		call_fail_text(call, PEER_RATE_EXCEEDED);
	return (is_enforced);
}
