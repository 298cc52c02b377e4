/*
 * The calls with which the programs of consul-k8s begin and end their work with
 * a server: they log in, ask for its features, and log out. All else goes over
 * HTTP.
 *
 * A login and a logout call the same methods of catalogd as over HTTP, so
 * catalogd limits, audits and forwards them in the same way.
 *
 * Source  agent/grpc-external/services of Consul 1.14.3
 * Tests   tests/cluster/grpc_login_test.py, tests/release/grpc_compare_test.py
 */
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "common/ipc/mark.h"
#include "common/ipc/status.h"
#include "common/model/errors.h"
#include "grpc.h"
#include "httpd/ask/ask.h"
#include "httpd/conn/conn.h"
#include "httpd/xds/core/login_messages.h"
#include "httpd/xds/core/messages.h"

#define ASK_DEADLINE SECONDS(30) /* as over HTTP */

struct unary {
	struct httpd *httpd;	/* lent */
	struct grpc_call *call; /* lent */
	bool has_request;
	enum method method; /* of catalogd */
	uint64_t ask_id;    /* while catalogd works */
	struct buf auth_method;
};

static void *
unary_open(struct httpd *h, struct grpc_call *call, struct slice token UNUSED)
{
	struct unary *u = xcalloc(1, sizeof(*u));

	u->httpd = h;
	u->call = call;
	return (u);
}

static void
unary_close(void *state)
{
	struct unary *u = state;

	if (u->ask_id != 0)
		edge_cancel(httpd_catalogd(u->httpd), u->ask_id);
	buf_deinit(&u->auth_method);
	free(u);
}

/* Returns true once, when the request has come. The request counts against the
 * budget until the call ends. */
static bool
unary_take(struct unary *u, struct slice *message)
{
	if (u->has_request)
		return (false);
	if (!u->httpd->daemon->config->is_server)
		grpc_end(u->call, GRPC_UNIMPLEMENTED,
		    "only servers answer this call, and this agent is a "
		    "client");
	else if (grpc_peek(u->call, message))
		u->has_request = true;
	else if (grpc_is_half_closed(u->call))
		grpc_end(u->call, GRPC_INTERNAL, "the call takes one request");
	return (u->has_request);
}

static void
unary_answer(const struct unary *u, struct slice response)
{
	grpc_send(u->call, response);
	grpc_end(u->call, GRPC_OK, "");
}

/* --- Features. --- */

/* The list of features is empty. Unlike Consul, this asks for no token, since
 * the answer tells nothing. */
static void
features_run(void *state)
{
	struct unary *u = state;
	struct slice message;
	enum err err = ERR_OK;

	if (!unary_take(u, &message))
		return;
	(void)message_field(message, 1, &err);
	if (err != ERR_OK)
		grpc_end(u->call, GRPC_INTERNAL, "malformed request");
	else
		unary_answer(u, SLICE(""));
}

/* --- Answers of catalogd. --- */

/* Returns the status for an error. As in Consul, a login that fails for no
 * known reason is blamed on its bearer token. */
static enum grpc_status
status_of(const struct unary *u, enum err err, struct slice text)
{
	struct slice crowded = arena_printf(
	    &u->httpd->arena, "%d logins are under way", LOGINS_MAX);

	switch (error_kind(text)) {
	case ERROR_DENIED:
		return (GRPC_PERMISSION_DENIED);
	case ERROR_RATE_EXCEEDED:
	case ERROR_QUOTA_EXCEEDED:
		return (GRPC_RESOURCE_EXHAUSTED);
	case ERROR_ACLS_DISABLED:
	case ERROR_ACLS_LEGACY:
		return (GRPC_FAILED_PRECONDITION);
	case ERROR_NO_DATACENTER:
		return (GRPC_UNAVAILABLE);
	default:
		break;
	}
	if (err == ERR_FULL || slice_starts_with(text, crowded))
		return (GRPC_RESOURCE_EXHAUSTED);
	if (err != ERR_REFUSED || error_is_outage(text))
		return (GRPC_UNAVAILABLE);
	if (slice_starts_with(text, SLICE("Token replication is required")))
		return (GRPC_FAILED_PRECONDITION);
	return (u->method == METHOD_ACL_Login ? GRPC_UNAUTHENTICATED
					      : GRPC_INTERNAL);
}

static void
refusal_answer(const struct unary *u, const struct answer *answer)
{
	struct slice text = answer->text;
	bool is_missing;

	(void)status_take(&text, 0);
	(void)mark_take_reason(&text);
	is_missing = error_kind(text) == ERROR_NO_TOKEN;
	/* As in Consul, a logout may be repeated. */
	if (is_missing && u->method == METHOD_ACL_Logout) {
		unary_answer(u, SLICE(""));
		return;
	}
	grpc_log_error(u->call, text);
	text = error_cause(text);
	if (is_missing)
		grpc_end(u->call, GRPC_INVALID_ARGUMENT,
		    "auth method \"%.*s\" not found",
		    SLICE_ARGS(buf_slice(&u->auth_method)));
	else
		grpc_end(u->call, status_of(u, answer->err, text), "%.*s",
		    SLICE_ARGS(text));
}

static void
token_answer(const struct unary *u, struct slice reply)
{
	struct buf response = { 0 };
	struct acl_token token;

	if (type_decode_all(&acl_token_type, reply, &u->httpd->arena, &token) !=
	    ERR_OK) {
		grpc_end(
		    u->call, GRPC_INTERNAL, "malformed answer of a daemon");
		return;
	}
	login_response_put(&token, &response);
	unary_answer(u, buf_slice(&response));
	buf_deinit(&response);
}

/* If catalogd has died, the call fails: nobody knows whether it was done. */
static void
on_answer(void *arg, const struct answer *answer)
{
	struct unary *u = arg;

	u->ask_id = 0;
	arena_reset(&u->httpd->arena);
	if (answer->err != ERR_OK)
		refusal_answer(u, answer);
	else if (u->method == METHOD_ACL_Login)
		token_answer(u, answer->body);
	else
		unary_answer(u, SLICE(""));
}

/* --- Login and logout. --- */

/* Apply the settings that hold for the same call at this path of HTTP. Returns
 * false if the call has been ended. */
static bool
policy_check(const struct unary *u, struct slice path)
{
	const struct httpd *h = u->httpd;

	if (policy_blocks(&h->policy, path))
		grpc_end(u->call, GRPC_PERMISSION_DENIED,
		    "Endpoint is blocked by agent configuration");
	else if (!policy_lets_write(
		     &h->policy, conn_address(grpc_carrier(u->call))))
		grpc_end(
		    u->call, GRPC_PERMISSION_DENIED, "Access is restricted");
	else if (!h->daemon->config->keys.acl.enabled)
		grpc_end(u->call, GRPC_FAILED_PRECONDITION, ACL_DISABLED);
	else
		return (true);
	return (false);
}

static struct slice
datacenter_or_own(const struct unary *u, struct slice name)
{
	return (name.size > 0
		    ? name
		    : slice_of_text(u->httpd->daemon->config->datacenter));
}

/* Returns false if the call has been ended. */
static bool
size_check(
    const struct unary *u, const char *name, struct slice text, size_t most)
{
	if (text.size > most)
		grpc_end(u->call, GRPC_INVALID_ARGUMENT,
		    "%s has more than %zu bytes", name, most);
	return (text.size <= most);
}

static void
catalogd_ask(struct unary *u, enum method method, const void *request)
{
	struct buf wire = { 0 };

	type_encode(method_rows[method].request, request, &wire);
	u->method = method;
	u->ask_id = ask_for(u->httpd, grpc_carrier(u->call), method,
	    buf_slice(&wire), ASK_DEADLINE, on_answer, u);
	buf_deinit(&wire);
}

static bool
is_default(struct slice name)
{
	return (name.size == 0 || slice_is(name, "default"));
}

static void
login_ask(struct unary *u, struct login_message *m)
{
	const struct acl_login_request request = {
		.datacenter = datacenter_or_own(u, m->datacenter),
		.auth = &m->params,
	};

	if (!is_default(m->namespace) || !is_default(m->partition))
		grpc_end(u->call, GRPC_INVALID_ARGUMENT,
		    "%s are a Consul Enterprise feature",
		    is_default(m->namespace) ? "Partitions" : "Namespaces");
	else if (size_check(
		     u, "auth_method", m->params.auth_method, NAME_BYTES_MAX) &&
		 size_check(
		     u, "datacenter", m->datacenter, DATACENTER_BYTES_MAX)) {
		buf_put_slice(&u->auth_method, m->params.auth_method);
		catalogd_ask(u, METHOD_ACL_Login, &request);
	}
}

static void
login_run(void *state)
{
	struct unary *u = state;
	struct arena arena = { 0 };
	struct login_message m;
	struct slice message;

	if (!unary_take(u, &message) ||
	    !policy_check(u, SLICE("/v1/acl/login")))
		return;
	if (login_message_read(message, &arena, &m) != ERR_OK)
		grpc_end(u->call, GRPC_INTERNAL, "malformed LoginRequest");
	else
		login_ask(u, &m);
	arena_deinit(&arena);
}

static void
logout_run(void *state)
{
	struct unary *u = state;
	struct logout_message m;
	struct slice message;

	if (!unary_take(u, &message) ||
	    !policy_check(u, SLICE("/v1/acl/logout")))
		return;
	if (logout_message_read(message, &m) != ERR_OK)
		grpc_end(u->call, GRPC_INTERNAL, "malformed LogoutRequest");
	else if (m.token.size == 0) /* it would stand for the default token */
		grpc_end(u->call, GRPC_INVALID_ARGUMENT, "token is required");
	else if (size_check(u, "token", m.token, TOKEN_BYTES_MAX) &&
		 size_check(
		     u, "datacenter", m.datacenter, DATACENTER_BYTES_MAX))
		catalogd_ask(u, METHOD_ACL_Logout,
		    &(struct acl_logout_request){
			.datacenter = datacenter_or_own(u, m.datacenter),
			.write.token = m.token });
}

const struct grpc_method features_method = { unary_open, features_run,
	unary_close };
const struct grpc_method login_method = { unary_open, login_run, unary_close };
const struct grpc_method logout_method = { unary_open, logout_run,
	unary_close };
