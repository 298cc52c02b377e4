/* Requests to identity providers; see web.h. */
#include "common/base/base64.h"
#include "common/base/ip.h"
#include "common/model/errors.h"
#include "common/model/raft_types.h"
#include "web.h"

#define REDIRECTS_MAX 10
/* Longer than raftd waits, which knows better what has failed. */
#define ASK_TIMEOUT MILLISECONDS(LOGIN_EXCHANGE_MS + 5000)

/* Lives in the arena of its request. */
struct visit {
	struct daemon *daemon; /* lent */
	struct web_request request;
	struct url url;
	struct slice_list addresses; /* not tried yet */
	unsigned redirect_count;
};

static void begin(struct visit *);
static void exchange(struct visit *);

/* The text goes to whoever tries to log in, so it must hold no password. */
static void
fail(struct visit *v, const char *prefix, struct slice why)
{
	struct web_request *r = &v->request;
	struct slice url = r->url;

	if (v->url.user.size > 0)
		url = v->url.authority;
	r->done(r->arg, NULL,
	    arena_printf(r->arena, "%s \"%.*s\": %s%.*s",
		r->body.size > 0 ? "Post" : "Get", SLICE_ARGS(url), prefix,
		SLICE_ARGS(why)));
}

static bool
answer_keep(struct visit *v, const struct answer *answer,
    const struct type *type, void *out)
{
	struct arena *arena = v->request.arena;

	return (answer->err == ERR_OK &&
		type_decode_all(type, arena_copy(arena, answer->body), arena,
		    out) == ERR_OK);
}

static void
reply_take(struct visit *v, struct slice bytes)
{
	struct web_request *r = &v->request;
	struct web_reply reply;
	const char *fault = web_reply_parse(bytes, r->arena, &reply);

	if (fault != NULL) {
		fail(v, "", slice_of_text(fault));
	} else if (reply.code / 100 != 3 || reply.location.size == 0 ||
		   r->bearer.size > 0 || r->is_form) {
		r->done(r->arg, &reply, SLICE(""));
	} else {
		r->url = url_follow(&v->url, reply.location, r->arena);
		v->redirect_count++;
		begin(v);
	}
}

static void
on_exchanged(void *arg, const struct answer *answer)
{
	struct visit *v = arg;
	struct text bytes;

	if (answer_keep(v, answer, &text_type, &bytes))
		reply_take(v, bytes.value);
	else if (v->addresses.count > 0 &&
		 error_kind(answer->text) == ERROR_DIAL)
		exchange(v);
	else
		fail(v, "", answer->text);
}

static void
request_print(const struct visit *v, struct buf *out)
{
	const struct web_request *r = &v->request;
	struct slice user = slice_or(r->user, v->url.user);

	buf_printf(out,
	    "%s %.*s HTTP/1.1\r\n"
	    "Host: %.*s\r\n"
	    "User-Agent: proconsul\r\n"
	    "Accept: application/json, */*\r\n"
	    "Connection: close\r\n",
	    r->body.size > 0 ? "POST" : "GET", SLICE_ARGS(v->url.target),
	    SLICE_ARGS(v->url.authority));
	if (r->bearer.size > 0) {
		buf_printf(out, "Authorization: Bearer %.*s\r\n",
		    SLICE_ARGS(r->bearer));
	} else if (user.size > 0) {
		buf_put_text(out, "Authorization: Basic ");
		base64_encode(user, out);
		buf_put_text(out, "\r\n");
	}
	if (r->body.size > 0)
		buf_printf(out,
		    "Content-Type: application/%s\r\n"
		    "Content-Length: %zu\r\n",
		    r->is_form ? "x-www-form-urlencoded" : "json",
		    r->body.size);
	buf_put_text(out, "\r\n");
	buf_put_slice(out, r->body);
}

/* Send the request to the next address. */
static void
exchange(struct visit *v)
{
	struct slice ip = *v->addresses.items++;
	bool is_ipv6 = slice_find(ip, ':', 0) != SIZE_MAX;
	struct peer_exchange asked = {
		.address = arena_printf(v->request.arena,
		    is_ipv6 ? "[%.*s]:%zu" : "%.*s:%zu", SLICE_ARGS(ip),
		    v->url.port),
		.server_name = v->url.is_secure ? v->url.host : SLICE(""),
		.authorities = v->request.authorities,
	};
	struct buf bytes = { 0 };

	v->addresses.count--;
	request_print(v, &bytes);
	asked.request = buf_slice(&bytes);
	edge_ask(v->daemon->edges[DAEMON_raftd], METHOD_Peer_Exchange,
	    &peer_exchange_type, &asked, ASK_TIMEOUT, on_exchanged, v);
	buf_deinit(&bytes);
}

static void
on_resolved(void *arg, const struct answer *answer)
{
	struct visit *v = arg;
	struct texts found;
	bool is_valid = answer_keep(v, answer, &texts_type, &found) &&
			found.value.count > 0;

	for (size_t i = 0; is_valid && i < found.value.count; i++)
		is_valid = ip_is_valid(found.value.items[i]);
	if (is_valid) {
		v->addresses = found.value;
		exchange(v);
	} else {
		fail(v, "dial tcp: ", answer->text);
	}
}

static void
begin(struct visit *v)
{
	bool was_secure = v->url.is_secure;
	const char *fault =
	    url_parse(v->request.url, v->request.arena, &v->url);

	if (fault != NULL) {
		fail(v, "", slice_of_text(fault));
	} else if (v->redirect_count == REDIRECTS_MAX) {
		fail(v, "", SLICE("stopped after 10 redirects"));
	} else if (was_secure && !v->url.is_secure) {
		fail(v, "",
		    SLICE("refused to follow a server that redirected from "
			  "HTTPS to HTTP"));
	} else if (ip_is_valid(v->url.host)) {
		v->addresses = (struct slice_list){ &v->url.host, 1 };
		exchange(v);
	} else {
		edge_ask(v->daemon->edges[DAEMON_gossipd], METHOD_Serf_Resolve,
		    &text_type, &(struct text){ v->url.host }, ASK_TIMEOUT,
		    on_resolved, v);
	}
}

void
web_ask(struct daemon *daemon, const struct web_request *request)
{
	struct visit *v = arena_alloc(request->arena, sizeof(*v));

	*v = (struct visit){ daemon, *request };
	begin(v);
}
