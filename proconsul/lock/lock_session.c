/* The session behind a lock, kept alive during every request; see lock.h. */
#include <assert.h>

#include "lock.h"
#include "proconsul/lib/signals.h"

#define RENEW_EVERY MILLISECONDS(7500) /* half the TTL */
#define RENEW_RETRY SECONDS(1)
/* RENEW_EVERY, this and HANDLER_GRACE together are less than twice the TTL,
 * after which the servers end the session. */
#define RENEW_SILENCE SECONDS(15)

enum err
lock_session_create(struct lock *l)
{
	struct run *run = l->run;
	struct buf body = {};
	const struct json *id;
	struct request request;
	struct response response = {};
	char why[JSON_WHY_MAX];
	struct json *json;
	enum err err;

	/* The key of a semaphore's contender is deleted with its session. */
	buf_printf(&body, "{%s%s\"Name\":",
	    l->limit > 1 || l->is_fleeting ? "\"Behavior\":\"delete\"," : "",
	    l->is_fleeting ? "\"LockDelay\":\"0s\"," : "");
	json_put_text(&body, slice_of_text(l->name));
	buf_put_text(&body, ",\"TTL\":\"" LOCK_TTL "\"}");
	request_init(&request, &run->arena, "PUT", "/v1/session/create");
	request.body = buf_slice(&body);
	err = client_ask_ok(run->client, &request, &response, &run->why);
	l->status = response.status;
	buf_deinit(&body);
	if (err != ERR_OK)
		return (err);
	err = json_parse(response.body, &run->arena, &json, NULL, why);
	id = err == ERR_OK ? json_get(json, "ID") : NULL;
	if (id == NULL) {
		buf_put_text(&run->why,
		    err == ERR_OK ? "the response contains no session ID"
				  : why);
		return (ERR_INVALID);
	}
	l->session = arena_text(&run->arena, id->text);
	l->renew_at = instant_add(instant_now(), RENEW_EVERY);
	return (ERR_OK);
}

void
lock_session_destroy(struct lock *l)
{
	struct request request;
	struct response response;

	if (l->session == NULL)
		return;
	call_cancel(l->renewal);
	l->renewal = NULL;
	request_init_name(&request, &l->run->arena, "PUT",
	    "/v1/session/destroy/", slice_of_text(l->session));
	/* If this fails, the TTL ends the session. */
	if (client_ask_ok(l->run->client, &request, &response, &l->run->why) !=
	    ERR_OK)
		buf_reset(&l->run->why);
	l->session = NULL;
}

/* An agent that answers at all will also tell if the lock is lost. */
static void
silence_end(struct lock *l, const struct call *done)
{
	if (call_status(done) != 0)
		l->unanswered = (struct instant){};
}

/* Start or finish a renewal. After a failure it is tried again soon. If the
 * session is lost, so is the lock, which its watch notices. */
static void
renewal_turn(struct lock *l)
{
	struct buf why = {};
	struct request request;
	struct response response;
	bool is_good;

	if (l->session == NULL)
		return;
	if (l->renewal == NULL && !instant_before(instant_now(), l->renew_at)) {
		if (l->unanswered.ns == 0)
			l->unanswered = instant_now();
		arena_reset(&l->renewal_arena);
		request_init_name(&request, &l->renewal_arena, "PUT",
		    "/v1/session/renew/", slice_of_text(l->session));
		l->renewal = client_start(l->run->client, &request, NULL, NULL);
	} else if (l->renewal != NULL && call_is_done(l->renewal)) {
		silence_end(l, l->renewal);
		is_good = call_finish(l->renewal, &l->renewal_arena, &response,
			      &why) == ERR_OK &&
			  response.status == 200;
		l->renewal = NULL;
		l->renew_at = instant_add(
		    instant_now(), is_good ? RENEW_EVERY : RENEW_RETRY);
	}
	buf_deinit(&why);
}

static int
wait_ms_until(struct instant until)
{
	struct duration left = instant_since(until, instant_now());

	if (left.ns <= 0)
		return (0);
	return (left.ns < SECONDS(1).ns ? (int)(left.ns / 1000000) + 1 : 1000);
}

void
lock_wait(struct lock *l, const struct call *call, struct instant until)
{
	renewal_turn(l);
	if (call == NULL || !call_is_done(call)) {
		client_wait(l->run->client, l->signals, wait_ms_until(until));
		renewal_turn(l);
	}
	if (signals_came(l->signals))
		l->is_stopped = true;
}

enum err
lock_ask(struct lock *l, const struct request *request, bool is_patient,
    struct response *response)
{
	struct request again = *request;
	struct call *call;

	again.may_repeat = true;
	l->status = 0;
	call = client_start(l->run->client, &again, NULL, NULL);
	while (!call_is_done(call)) {
		lock_wait(l, call, INSTANT_NEVER);
		if (l->is_stopped && !is_patient) {
			call_cancel(call);
			return (ERR_TIMEOUT);
		}
	}
	silence_end(l, call);
	l->status = call_status(call);
	return (call_finish(call, request->arena, response, &l->run->why));
}

void
lock_block(struct request *request, uint64_t index)
{
	if (index > 0)
		request_param_uint(request, "index", index);
}

bool
lock_is_unheard(const struct lock *l)
{
	return (
	    l->unanswered.ns != 0 &&
	    instant_since(instant_now(), l->unanswered).ns > RENEW_SILENCE.ns);
}

bool
lock_sleep(struct lock *l, struct duration span)
{
	struct instant until = instant_add(instant_now(), span);

	while (!l->is_stopped && instant_before(instant_now(), until))
		lock_wait(l, NULL, until);
	return (!l->is_stopped);
}

bool
lock_time_left(
    const struct lock *l, struct instant start, bool is_first, int64_t *wait_ms)
{
	int64_t left;

	*wait_ms = LOCK_WAIT_MS;
	if (l->timeout.ns == 0)
		return (true);
	left = l->timeout.ns;
	if (!is_first)
		left -= instant_since(instant_now(), start).ns;
	/* Round up, because a query without a wait blocks for five minutes. */
	*wait_ms = (left - 1) / 1000000 + 1;
	return (left > 0);
}

enum err
lock_write(struct lock *l, const struct request *request, bool *is_written)
{
	struct response response;
	enum err err;

	err = lock_ask(l, request, true, &response);
	if (err == ERR_OK && response.status != 200) {
		response_why(&response, &l->run->why);
		err = ERR_REFUSED;
	}
	if (err == ERR_OK)
		*is_written = slice_starts_with(response.body, SLICE("true"));
	return (err);
}

enum err
lock_explain(struct lock *l, enum err err, const char *what)
{
	struct buf why = {};

	if (err == ERR_TIMEOUT)
		return (err);
	buf_printf(&why, "%s: %s", what, buf_text(&l->run->why));
	buf_deinit(&l->run->why);
	l->run->why = why;
	return (err);
}
