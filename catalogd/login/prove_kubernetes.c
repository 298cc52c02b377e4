/*
 * Proves a bearer token by asking Kubernetes: first whose token it is, then
 * whether that service account has another name here. See attempt.h.
 *
 * Source  docs/consul/acl.md 3.4
 */
#include <ctype.h>

#include "attempt.h"
#include "catalogd/catalogd.h"
#include "refuse.h"
#include "web.h"

#define REVIEWS	   "/apis/authentication.k8s.io/v1/tokenreviews"
#define ACCOUNT	   "/api/v1/namespaces/%.*s/serviceaccounts/%.*s"
#define ANNOTATION "/metadata/annotations/consul.hashicorp.com~1service-name"

static void
ask(struct attempt *a, struct slice path, struct slice body, web_fn *done)
{
	struct web_request request = {
		.url = url_below(a->config.host, path, &a->arena),
		.authorities = a->config.host_ca,
		.bearer = a->config.reviewer,
		.body = body,
		.arena = &a->arena,
		.done = done,
		.arg = a,
	};

	web_ask(a->owner->daemon, &request);
}

/* Returns the object in a reply, or NULL and the reason in a->why. */
static const struct json *
reply_read(struct attempt *a, const char *prefix, const struct web_reply *reply,
    struct slice why)
{
	if (reply != NULL) {
		const struct json *object = jwt_object(reply->body, &a->arena);

		if (object != NULL && reply->code / 100 == 2)
			return (object);
		why = jwt_text(object, "message");
		if (why.size == 0)
			why = arena_printf(&a->arena,
			    "unexpected reply from Kubernetes: %.*s",
			    SLICE_ARGS(reply->status));
	}
	return (FAIL(&a->why, NULL, "%s%.*s", prefix, SLICE_ARGS(why)));
}

static void
on_account(void *arg, const struct web_reply *reply, struct slice why)
{
	struct attempt *a = arg;
	const struct json *account =
	    reply_read(a, "annotation lookup failed: ", reply, why);

	if (jwt_find(account, SLICE(ANNOTATION)) != NULL)
		a->claims.account.name = jwt_text(account, ANNOTATION);
	a->is_valid = account != NULL;
	a->done(a);
}

/* Split "system:serviceaccount:NAMESPACE:NAME". The parts must be safe in a
 * URL. */
static bool
user_split(struct slice user, struct slice parts[4])
{
	size_t count = 0, from = 0;

	for (size_t i = 0; i <= user.size; i++) {
		uint8_t c = i < user.size ? user.data[i] : ':';

		if (isalnum(c) ||
		    (i > from && (c == '-' || c == '_' || c == '.')))
			continue;
		if (c != ':' || i == from || count == 4)
			return (false);
		parts[count++] = slice(user.data + from, i - from);
		from = i + 1;
	}
	return (count == 4);
}

static bool
review_read(
    const struct json *review, struct service_account *out, struct buf *why)
{
	const struct json *verdict =
	    jwt_find(review, SLICE("/status/authenticated"));
	struct slice error = jwt_text(review, "/status/error"), parts[4];

	if (error.size > 0)
		return (REFUSE(why, "lookup failed: %.*s", SLICE_ARGS(error)));
	if (verdict == NULL || verdict->kind != JSON_BOOL || !verdict->boolean)
		return (REFUSE(
		    why, "lookup failed: service account jwt not valid"));
	if (!user_split(jwt_text(review, "/status/user/username"), parts))
		return (
		    REFUSE(why, "lookup failed: unexpected username format"));
	if (!slice_is(parts[0], "system") ||
	    !slice_is(parts[1], "serviceaccount"))
		return (REFUSE(why, "lookup failed: username returned is not a "
				    "service account"));
	*out = (struct service_account){ parts[2], parts[3],
		jwt_text(review, "/status/user/uid") };
	return (true);
}

static void
on_review(void *arg, const struct web_reply *reply, struct slice why)
{
	struct attempt *a = arg;
	struct service_account *account = &a->claims.account;
	const struct json *review = reply_read(a, "", reply, why);
	struct slice path;

	if (review == NULL || !review_read(review, account, &a->why)) {
		a->done(a);
		return;
	}
	path = arena_printf(&a->arena, ACCOUNT, SLICE_ARGS(account->space),
	    SLICE_ARGS(account->name));
	ask(a, path, SLICE(""), on_account);
}

void
prove_kubernetes(struct attempt *a)
{
	struct jwt reviewer;
	const char *fault = jwt_parse(a->config.reviewer, &a->arena, &reviewer);
	struct slice body;

	if (fault == NULL)
		fault = jwt_parse(a->login->bearer_token, &a->arena, &a->jwt);
	if (fault != NULL) {
		buf_printf(
		    &a->why, "failed to parse and validate JWT: %s", fault);
		a->done(a);
		return;
	}
	/* The compact form needs no escapes, in a header or in JSON. */
	a->config.reviewer = reviewer.compact;
	body = arena_printf(&a->arena,
	    "{\"kind\":\"TokenReview\","
	    "\"apiVersion\":\"authentication.k8s.io/v1\","
	    "\"spec\":{\"token\":\"%.*s\"}}",
	    SLICE_ARGS(a->jwt.compact));
	ask(a, SLICE(REVIEWS), body, on_review);
}
