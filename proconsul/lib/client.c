/*
 * Requests to an agent through libcurl's multi interface: one loop serves the
 * command that asks once and the one (lock) that does three things at a time.
 *
 * client_target.c finds the agent to ask, client_error.c words failures as
 * Consul does, client_redirect.c judges redirects, and client_servers.c moves
 * on to another server.
 */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client.h"
#include "client_call.h"
#include "common/base/url.h"
#include "common/base/xmalloc.h"
#include "common/log/log.h"
#include "common/tls/curl_setup.h"
#include "files.h"

#define ANSWER_BYTES_MAX (1024UL * 1024 * 1024)
#define REPEATS_MAX	 40
#define REPEAT_PAUSE_MS	 50

struct client *
client_new(const struct client_options *options, struct buf *why)
{
	struct client *c = xcalloc(1, sizeof(*c));

	if (client_target_init(&c->target, options, why) != ERR_OK) {
		free(c);
		return (NULL);
	}
	if ((c->curl = curl_library_load(why)) == NULL) {
		client_target_deinit(&c->target);
		free(c);
		return (NULL);
	}
	if ((c->multi = c->curl->multi_init()) == NULL)
		fatal("out of memory");
	return (c);
}

struct client *
client_copy(const struct client *from, struct buf *why)
{
	struct client *c = xcalloc(1, sizeof(*c));
	struct client_target *t = &c->target;

	*t = from->target;
	arena_init(&t->arena);
	t->authorities = t->certificate = t->key = (struct buf){};
	t->tls = NULL;
	buf_put_slice(&t->authorities, buf_slice(&from->target.authorities));
	buf_put_slice(&t->certificate, buf_slice(&from->target.certificate));
	buf_put_slice(&t->key, buf_slice(&from->target.key));
	c->curl = from->curl;
	if ((c->multi = c->curl->multi_init()) == NULL)
		fatal("out of memory");
	if (from->target.tls == NULL ||
	    client_target_need_tls(t, why) == ERR_OK)
		return (c);
	client_free(c);
	return (NULL);
}

void
client_free(struct client *c)
{
	if (c == NULL)
		return;
	c->curl->multi_cleanup(c->multi);
	client_target_deinit(&c->target);
	free(c);
}

const struct client_target *
client_target_of(const struct client *c)
{
	return (&c->target);
}

const char *
client_token(const struct client *c)
{
	return (c->target.token);
}

enum err
client_set_token(struct client *c, const char *token, struct buf *why)
{
	if (strpbrk(token, "\r\n") != NULL)
		return (
		    FAIL(why, ERR_INVALID, "the token has more than one line"));
	c->target.token = arena_text(&c->target.arena, slice_of_text(token));
	return (ERR_OK);
}

void
client_count_as_reader(struct client *client)
{
	client->is_reader = true;
}

void
client_set_timeout(struct client *c, struct duration timeout)
{
	c->timeout = timeout;
}

void
client_put_address_at(const struct client *c, const char *ip, struct buf *out)
{
	const struct client_target *t = &c->target;
	const char *port = t->host + host_without_port(t->host).size;

	if (t->unix_path != NULL)
		port = ":8500";
	else if (*t->prefix != '\0')
		port = t->is_https ? ":8501" : ":8500";
	buf_put_text(out, t->is_https ? "https://" : "http://");
	buf_printf(out, strchr(ip, ':') != NULL ? "[%s]" : "%s", ip);
	buf_put_text(out, port);
}

/* --- Requests. --- */

void
request_init(struct request *r, struct arena *arena, const char *method,
    const char *path)
{
	*r = (struct request){
		.arena = arena, .method = method, .path = slice_of_text(path)
	};
}

static void
init_escaped(struct request *r, struct arena *arena, const char *method,
    const char *path, void (*put)(struct buf *, struct slice),
    struct slice name)
{
	struct buf text = {};

	buf_put_text(&text, path);
	put(&text, name);
	request_init(r, arena, method, "");
	r->path = arena_take(arena, &text);
}

void
request_init_name(struct request *r, struct arena *arena, const char *method,
    const char *path, struct slice name)
{
	init_escaped(r, arena, method, path, url_put_name, name);
}

void
request_init_key(struct request *r, struct arena *arena, const char *method,
    struct slice key)
{
	init_escaped(r, arena, method, "/v1/kv/", url_put_key, key);
}

void
request_param(struct request *r, const char *name, const char *value)
{
	struct pair *params;
	size_t at = r->param_count;

	/* Keep the parameters sorted. There are few, so copy the list each
	 * time. */
	params = arena_array(r->arena, r->param_count + 1, sizeof(*params));
	while (at > 0 && !slice_is(r->params[at - 1].key, name) &&
	       slice_compare(r->params[at - 1].key, slice_of_text(name)) > 0)
		at--;
	if (at > 0)
		memcpy(params, r->params, at * sizeof(*params));
	params[at].key = arena_copy(r->arena, slice_of_text(name));
	params[at].value = arena_copy(r->arena, slice_of_text(value));
	if (at < r->param_count)
		memcpy(params + at + 1, r->params + at,
		    (r->param_count - at) * sizeof(*params));
	r->params = params;
	r->param_count++;
}

void
request_param_unless_empty(
    struct request *r, const char *name, const char *value)
{
	if (*value != '\0')
		request_param(r, name, value);
}

void
request_param_uint(struct request *r, const char *name, uint64_t value)
{
	char text[24];

	snprintf(text, sizeof(text), "%" PRIu64, value);
	request_param(r, name, text);
}

static void
put_url(struct buf *out, const struct client *c, const struct request *r)
{
	struct request full = *r;
	size_t i;

	request_param_unless_empty(&full, "dc", c->target.datacenter);
	request_param_unless_empty(&full, "ns", c->target.name_space);
	buf_put_text(out, c->target.prefix);
	buf_put_slice(out, full.path);
	for (i = 0; i < full.param_count; i++) {
		buf_put_u8(out, i == 0 ? '?' : '&');
		url_put_query(out, full.params[i].key);
		buf_put_u8(out, '=');
		url_put_query(out, full.params[i].value);
	}
}

/* --- A call. --- */

static size_t
on_body(char *data, size_t one, size_t size, void *arg)
{
	struct call *call = arg;

	(void)one; /* always 1 */
	if (call->on_data != NULL && call_status(call) == 200) {
		call->on_data(call->on_data_arg, slice(data, size));
		call->client->has_streamed = true;
		return (size);
	}
	if (call->body.size + size > ANSWER_BYTES_MAX)
		return (0); /* curl gives up with CURLE_WRITE_ERROR */
	buf_put(&call->body, data, size);
	return (size);
}

/* The length of the file is not known, so it is sent in chunks. */
static size_t
on_upload(char *to, size_t one, size_t count, void *arg)
{
	struct call *call = arg;
	size_t size = fread(to, one, count, call->body_file);

	if (size > 0 || !ferror(call->body_file))
		return (size);
	buf_printf(&call->why, "read %s: ", call->body_name);
	errno_put(&call->why, errno);
	return (CURL_READFUNC_ABORT);
}

/* Returns the value of a header line, or nothing if it has another name. */
static struct slice
header_value(struct slice line, struct slice name)
{
	if (line.size < name.size ||
	    !slice_equal_fold(slice_head(line, name.size), name))
		return (SLICE(""));
	return (slice_trim_space(slice_tail(line, name.size)));
}

static size_t
on_header(char *data, size_t, size_t size, void *arg)
{
	struct slice line = slice(data, size);
	struct slice index = header_value(line, SLICE("X-Consul-Index:"));
	struct call *call = arg;
	char digits[24] = "";

	client_settle(call->client);
	if (index.size > 0 && index.size < sizeof(digits)) {
		memcpy(digits, index.data, index.size);
		call->index = strtoull(digits, NULL, 10);
	}
	buf_put_slice(
	    &call->reason, header_value(line, SLICE("X-Consul-ACL-Reason:")));
	call->is_filtered |= slice_is(
	    header_value(line, SLICE("X-Consul-Results-Filtered-By-ACLs:")),
	    "true");
	call->denies_by_default |= slice_is(
	    header_value(line, SLICE("X-Consul-Default-ACL-Policy:")), "deny");
	call->lacks_leader |= slice_is(
	    header_value(line, SLICE("X-Consul-KnownLeader:")), "false");
	return (size);
}

/* Remember the peer for errors, which name its address and not the host. If the
 * host has IPv4 and IPv6 addresses, errors name the IPv4 one, whichever was
 * tried first. */
static curl_socket_t
on_open_socket(void *arg, curlsocktype, struct curl_sockaddr *to)
{
	struct call *call = arg;

	if (call->peer.ss_family != AF_INET &&
	    to->addrlen <= sizeof(call->peer))
		memcpy(&call->peer, &to->addr, to->addrlen);
	return (socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol));
}

static void
add_header(struct call *call, const char *name, const char *value)
{
	struct buf line = {};

	/* curl omits a header that ends in a colon. */
	buf_printf(&line, "%s:%s%s", name, *value == '\0' ? "" : " ", value);
	call->headers =
	    call->client->curl->slist_append(call->headers, buf_text(&line));
	if (call->headers == NULL)
		fatal("out of memory");
	buf_deinit(&line);
}

/* Remove the header Host, which names the place before a redirect. */
static void
host_header_drop(struct call *call)
{
	const struct curl_library *curl = call->client->curl;
	struct curl_slist **link = &call->headers, *host;

	while (*link != NULL && strncmp((*link)->data, "Host:", 5) != 0)
		link = &(*link)->next;
	if ((host = *link) == NULL)
		return;
	*link = host->next;
	host->next = NULL;
	curl->slist_free_all(host);
}

static bool
host_is_local(const char *host)
{
	return (*host == ':' || strncmp(host, "127.", 4) == 0 ||
		strncmp(host, "[::1]", 5) == 0 ||
		strncmp(host, "localhost", 9) == 0);
}

/* Set the URL, the proxy and the certificates. */
static void
set_target(struct call *call)
{
	const struct client_target *t = &call->client->target;
	typeof(curl_easy_setopt) *set = call->client->curl->easy_setopt;
	const char *scheme = call->place.is_https ? "https" : "http";
	const char *host =
	    t->unix_path != NULL ? "localhost" : call->place.host;
	bool has_no_name = *host == ':';
	struct buf url = {};

	if (t->unix_path != NULL)
		set(call->easy, CURLOPT_UNIX_SOCKET_PATH, t->unix_path);
	if (t->unix_path != NULL || host_is_local(host))
		set(call->easy, CURLOPT_PROXY, "");
	if (t->tls_server_name != NULL && call->place.is_https &&
	    strpbrk(t->tls_server_name, "/?#@: ") == NULL) {
		/* Connect to the host, but send the name in the handshake. */
		buf_printf(
		    &url, "::%s%s", has_no_name ? "localhost" : "", host);
		call->client->curl->slist_free_all(call->connect_to);
		call->connect_to =
		    call->client->curl->slist_append(NULL, buf_text(&url));
		set(call->easy, CURLOPT_CONNECT_TO, call->connect_to);
		host_header_drop(call);
		add_header(call, "Host", host);
		set(call->easy, CURLOPT_HTTPHEADER, call->headers);
		host = t->tls_server_name;
		has_no_name = false;
		buf_reset(&url);
	}
	/* An address with only a port means this machine, as in Go. */
	buf_printf(&url, "%s://%s%s%s", scheme, has_no_name ? "localhost" : "",
	    host, call->path);
	set(call->easy, CURLOPT_URL, buf_text(&url));
	/* Without this, curl sends "/v1/kv/." as "/v1/kv/", which means every
	 * key. */
	set(call->easy, CURLOPT_PATH_AS_IS, 1L);
	set(call->easy, CURLOPT_CONNECTTIMEOUT_MS,
	    client_connect_ms(call->client));
	call_use_tls(call);
	buf_deinit(&url);
}

static void
set_request(struct call *call, const struct request *r)
{
	const struct client_target *t = &call->client->target;
	typeof(curl_easy_setopt) *set = call->client->curl->easy_setopt;

	set(call->easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	curl_setup_transfer(set, call->easy, call->curl_why,
	    (long)(call->client->timeout.ns / MILLISECONDS(1).ns));
	set(call->easy, CURLOPT_WRITEFUNCTION, on_body);
	set(call->easy, CURLOPT_WRITEDATA, call);
	set(call->easy, CURLOPT_HEADERFUNCTION, on_header);
	set(call->easy, CURLOPT_HEADERDATA, call);
	set(call->easy, CURLOPT_OPENSOCKETFUNCTION, on_open_socket);
	set(call->easy, CURLOPT_OPENSOCKETDATA, call);
	set(call->easy, CURLOPT_PRIVATE, call);
	set(call->easy, CURLOPT_CUSTOMREQUEST, r->method);
	if (r->body_file != NULL) {
		set(call->easy, CURLOPT_UPLOAD, 1L);
		set(call->easy, CURLOPT_READFUNCTION, on_upload);
		call->body_file = r->body_file;
		call->body_name = r->body_name;
		call->body_start = ftello(r->body_file);
		set(call->easy, CURLOPT_READDATA, call);
		add_header(call, "Expect", "");
	} else if (strcmp(r->method, "GET") != 0) {
		set(call->easy, CURLOPT_POSTFIELDSIZE_LARGE,
		    (curl_off_t)r->body.size);
		set(call->easy, CURLOPT_COPYPOSTFIELDS,
		    r->body.size > 0 ? (const char *)r->body.data : "");
		add_header(call, "Content-Type", "");
		add_header(call, "Expect", "");
	}
	if (*t->token != '\0')
		add_header(call, "X-Consul-Token", t->token);
	if (r->last_event_id != NULL)
		add_header(call, "Last-Event-ID", r->last_event_id);
	if (!call->client->is_reader)
		add_header(call, "X-Consul-Not-A-Reader", "1");
	if (*t->user != '\0')
		set(call->easy, CURLOPT_USERPWD, t->user);
	if (call->headers != NULL)
		set(call->easy, CURLOPT_HTTPHEADER, call->headers);
}

static void
call_send(struct call *call)
{
	struct client *c = call->client;

	if (c->curl->multi_add_handle(c->multi, call->easy) != CURLM_OK)
		fatal("libcurl has refused to start a request");
	c->started_count++;
}

static void
call_withdraw(struct call *call)
{
	struct client *c = call->client;

	c->curl->multi_remove_handle(c->multi, call->easy);
	c->started_count--;
}

struct call *
client_start(struct client *c, const struct request *r, client_data_fn *on_data,
    void *arg)
{
	struct call *call = xcalloc(1, sizeof(*call));
	struct buf path = {};

	call->client = c;
	call->on_data = on_data;
	call->on_data_arg = arg;
	put_url(&path, c, r);
	call->path = arena_take_text(&call->arena, &path);
	call->method = arena_text(&call->arena, slice_of_text(r->method));
	call->place = (struct call_place){ c->target.is_https, c->target.host };
	call_name(call);
	if ((c->target.unix_path == NULL || *c->target.host == '\0') &&
	    client_host_check(c->target.host, &call->why) != ERR_OK) {
		call->is_done = true;
		call->result = CURLE_COULDNT_RESOLVE_HOST;
		return (call);
	}
	if ((call->easy = c->curl->easy_init()) == NULL)
		fatal("out of memory");
	set_target(call);
	set_request(call, r);
	call_avoid_left(call);
	call->repeats_left = r->may_repeat ? REPEATS_MAX : 0;
	call_send(call);
	return (call);
}

/* Returns whether a restart of httpd can cause this result. */
static bool
is_broken_connection(CURLcode result)
{
	return (result == CURLE_COULDNT_CONNECT ||
		result == CURLE_SSL_CONNECT_ERROR ||
		result == CURLE_SEND_ERROR || result == CURLE_RECV_ERROR ||
		result == CURLE_GOT_NOTHING || result == CURLE_PARTIAL_FILE);
}

/* Forget the answer, so that the call can be sent again. */
static void
call_reset(struct call *call)
{
	call_withdraw(call);
	buf_reset(&call->body);
	buf_reset(&call->reason);
	call->index = 0;
	call->is_filtered = call->denies_by_default = call->lacks_leader =
	    false;
}

static void
call_follow(struct call *call)
{
	call_reset(call);
	call->peer.ss_family = AF_UNSPEC;
	call_name(call);
	set_target(call);
	call_send(call);
}

static void
call_pause(struct call *call)
{
	call_reset(call);
	call->repeats_left--;
	call->repeat_at =
	    instant_add(instant_now(), MILLISECONDS(REPEAT_PAUSE_MS));
	LIST_INSERT_HEAD(&call->client->pausing, call, link);
}

static void
pauses_end(struct client *c)
{
	struct call *call = LIST_FIRST(&c->pausing), *next;

	for (; call != NULL; call = next) {
		next = LIST_NEXT(call, link);
		if (instant_before(instant_now(), call->repeat_at))
			continue;
		LIST_REMOVE(call, link);
		call->repeat_at = (struct instant){};
		call_send(call);
	}
}

/* Store the results of the calls that have ended. */
static void
collect(struct client *c)
{
	CURLMsg *message;
	struct call *call;
	int left;

	while ((message = c->curl->multi_info_read(c->multi, &left)) != NULL) {
		if (message->msg != CURLMSG_DONE)
			continue;
		c->curl->easy_getinfo(
		    message->easy_handle, CURLINFO_PRIVATE, &call);
		call->result = message->data.result;
		if (call_move_on(call))
			call_follow(call);
		else if (call->repeats_left > 0 &&
			 is_broken_connection(call->result))
			call_pause(call);
		else if (call->result == CURLE_OK && call_redirect(call))
			call_follow(call);
		else
			call->is_done = true;
	}
}

void
client_wait(struct client *c, int fd, int timeout_ms)
{
	struct curl_waitfd extra = { .fd = fd, .events = CURL_WAIT_POLLIN };
	int running;

	c->has_streamed = false;
	pauses_end(c);
	if (c->curl->multi_perform(c->multi, &running) != CURLM_OK)
		fatal("libcurl has failed while running a request");
	collect(c);
	/* The caller wants to know of an end or of new bytes at once. */
	if (running < c->started_count || c->has_streamed)
		return;
	if (!LIST_EMPTY(&c->pausing) && timeout_ms > REPEAT_PAUSE_MS)
		timeout_ms = REPEAT_PAUSE_MS;
	if (c->curl->multi_poll(c->multi, &extra, fd >= 0 ? 1 : 0, timeout_ms,
		NULL) != CURLM_OK)
		fatal("libcurl has failed while running a request");
	c->curl->multi_perform(c->multi, &running);
	collect(c);
}

bool
call_is_done(const struct call *call)
{
	return (call->is_done);
}

unsigned
call_status(const struct call *call)
{
	long status = 0;

	if (call->easy != NULL)
		call->client->curl->easy_getinfo(
		    call->easy, CURLINFO_RESPONSE_CODE, &status);
	return ((unsigned)status);
}

void
call_cancel(struct call *call)
{
	const struct curl_library *curl;

	if (call == NULL)
		return;
	curl = call->client->curl;
	if (call->repeat_at.ns != 0)
		LIST_REMOVE(call, link);
	else if (call->easy != NULL)
		call_withdraw(call);
	curl->easy_cleanup(call->easy);
	curl->slist_free_all(call->headers);
	curl->slist_free_all(call->connect_to);
	curl->slist_free_all(call->addresses);
	buf_deinit(&call->body);
	buf_deinit(&call->reason);
	buf_deinit(&call->name);
	buf_deinit(&call->why);
	arena_deinit(&call->arena);
	free(call);
}

enum err
call_finish(struct call *call, struct arena *arena, struct response *response,
    struct buf *why)
{
	enum err err = ERR_OK;

	assert(call->is_done);
	if (call->result != CURLE_OK) {
		call_put_why(call, why);
		err = ERR_IO;
	} else if (call->is_misdirected) {
		buf_put_slice(why, buf_slice(&call->why));
		err = ERR_NOT_FOUND;
	} else {
		response->status = call_status(call);
		response->index = call->index;
		response->lacks_leader = call->lacks_leader;
		response->is_filtered = call->is_filtered;
		response->denies_by_default = call->denies_by_default;
		response->body = arena_copy(arena, buf_slice(&call->body));
		response->reason = arena_copy(arena, buf_slice(&call->reason));
	}
	call_cancel(call);
	return (err);
}

/* --- One request, one answer. --- */

enum err
client_ask(struct client *c, const struct request *r, struct response *response,
    struct buf *why)
{
	struct call *call = client_start(c, r, NULL, NULL);

	while (!call_is_done(call))
		client_wait(c, -1, 1000);
	return (call_finish(call, r->arena, response, why));
}

static void
put_reason(const struct response *response, struct buf *why)
{
	if (response->reason.size > 0)
		buf_printf(why, "\nDenied: %.*s", SLICE_ARGS(response->reason));
}

void
response_why(const struct response *response, struct buf *why)
{
	buf_printf(why, "Unexpected response code: %u (", response->status);
	buf_put_slice(why, response->body);
	buf_put_text(why, ")");
	put_reason(response, why);
}

void
response_why_short(const struct response *response, struct buf *why)
{
	buf_printf(why, "Unexpected response code: %u", response->status);
	put_reason(response, why);
}

enum err
client_ask_ok(struct client *c, const struct request *r,
    struct response *response, struct buf *why)
{
	enum err err = client_ask(c, r, response, why);

	if (err == ERR_OK && response->status != 200) {
		response_why(response, why);
		err = ERR_REFUSED;
	}
	return (err);
}
