/* Lets servers restart one at a time; see turn.h. */
#include <sys/param.h>
#include <unistd.h>

#include "backup_policy.h"
#include "common/base/host_port.h"
#include "turn.h"

#define TICKET_PREFIX "Turn to restart the server "
#define TICKET_TTL    "1h"
#define ASK_TIMEOUT   SECONDS(5)
#define PAUSE_MAX     MILLISECONDS(500)
#define ELECTION_S    12 /* without a leader for longer, there is no quorum */
#define ABANDONED_S   20 /* for which a ticket may leave its turn unused */
#define SPACING_S     20 /* between servers that have no tickets */
#define HEALTH_AGE_S  3	 /* autopilot's report is no older */

/* --- Requests. --- */

/* Returns this server's address and then those in retry_join, in a circle. */
static const char *
host_at(const struct turn *t, size_t index)
{
	const struct config *c = t->config;
	const struct slice_list *others = &c->keys.retry_join;
	struct host_and_port other;

	index %= others->count + 1;
	if (index > 0 && host_port_split(others->items[index - 1], &other) &&
	    ip_is_valid(other.host))
		return (arena_text(&t->run->arena, other.host));
	return (c->bind_address);
}

/* A server that has not enrolled is reached as by any other command. */
static bool
turn_connect(struct turn *t)
{
	const struct config *c = t->config;
	const struct enroll_keys *keys = &c->keys.enroll;
	struct run *run = t->run;

	if (keys->ca_key.size == 0)
		return ((run->client = client_new(&(struct client_options){ 0 },
			     &run->why)) != NULL);
	t->access.address = host_at(t, t->failures);
	t->access.datacenter = c->datacenter;
	t->access.domain =
	    arena_text(&run->arena, slice_trim(slice_of_text(c->domain), "."));
	t->access.ca_file = arena_text(&run->arena, c->keys.ca_file);
	t->access.authority = (struct pem_pair){ keys->ca_cert, keys->ca_key };
	return (server_connect(run, &t->access) &&
		client_set_token(run->client,
		    arena_text(&run->arena, keys->backup_token),
		    &run->why) == ERR_OK);
}

static void
disconnect(struct turn *t)
{
	client_free(t->run->client);
	t->run->client = NULL;
}

/* Returns the answer, or NULL and run->why. After a failure, the next request
 * goes to another server. Autopilot reports bad health with the status 429. */
static const struct json *
ask_into(struct turn *t, struct arena *arena, const char *method,
    const char *path, const struct json *body)
{
	struct run *run = t->run;
	struct response response = { 0 };
	struct request request;
	char why[JSON_WHY_MAX];
	struct json *answer;

	buf_reset(&run->why);
	if (run->client == NULL && !turn_connect(t))
		return (NULL);
	client_set_timeout(run->client, ASK_TIMEOUT);
	request_init(&request, arena, method, path);
	if (body != NULL)
		request.body = doc_encode(run, body);
	if (client_ask(run->client, &request, &response, &run->why) == ERR_OK) {
		t->has_answered |= response.status == 200;
		if ((response.status == 200 || response.status == 429) &&
		    json_parse(response.body, arena, &answer, NULL, why) ==
			ERR_OK)
			return (answer);
		response_why(&response, &run->why);
	}
	t->is_refused = response.status == 401 || response.status == 403;
	t->failures++;
	disconnect(t);
	return (NULL);
}

static const struct json *
ask(struct turn *t, const char *method, const char *path,
    const struct json *body)
{
	return (ask_into(t, &t->run->arena, method, path, body));
}

static uint64_t
number_of(struct turn *t, const struct json *object, const char *key)
{
	return (strtoull(doc_text(t->run, object, key), NULL, 10));
}

/* --- The cluster. --- */

/* Returns the voters' addresses, or NULL if no leader appears in time. */
static const struct json *
voters_await(struct turn *t, struct duration timeout)
{
	struct instant end = instant_add(instant_now(), timeout);
	const struct json *leader, *voters;

	do {
		leader = ask(t, "GET", "/v1/status/leader", NULL);
		if (leader != NULL && leader->text.size > 0 &&
		    (voters = ask(t, "GET", "/v1/status/peers", NULL)) != NULL)
			return (voters);
		sleep(1);
	} while (instant_before(instant_now(), end));
	return (NULL);
}

static const struct json *
health_read(struct turn *t)
{
	return (json_get(
	    ask(t, "GET", "/v1/operator/autopilot/health", NULL), "Servers"));
}

/* Let the token of an enrolled server read the health, if its policy is too old
 * for that. Otherwise this server would restart even while another is down. */
static void
health_allow(struct turn *t)
{
	struct instant end;
	const struct json *token;

	if (t->config->keys.enroll.ca_key.size == 0 || health_read(t) != NULL ||
	    !t->is_refused)
		return;
	token = ask(t, "GET", "/v1/acl/token/self", NULL);
	if (doc_find(json_get(token, "Policies"), "Name", BACKUP_POLICY) ==
		NULL ||
	    backup_policy_allow_health(t->run) != 0)
		return;
	say_error("Note: the policy \"" BACKUP_POLICY "\" now has "
		  "operator:read, so that servers can restart in turn.");
	/* A follower learns of the new rule a moment later. */
	end = instant_add(instant_now(), ASK_TIMEOUT);
	while (health_read(t) == NULL && instant_before(instant_now(), end))
		sleep(1);
	t->is_refused = false;
}

/* Count the enrolled servers, once. Returns false and run->why on failure. */
static bool
enrolled_count(struct turn *t)
{
	const struct json *machines;

	if (t->config->keys.enroll.ca_key.size == 0 || t->enrolled_count > 0)
		return (true);
	machines = ask(t, "GET", INIT_MACHINES_PATH, NULL);
	DOC_FOREACH(one, machines)
		t->enrolled_count += doc_is(one, "Role", "server") &&
				     !doc_is(one, "Removed", "true");
	return (machines != NULL);
}

/* Returns whether the cluster is meant to have only two servers. Three also
 * have two voters for a while, after autopilot has dropped one that was slow to
 * restart. */
static bool
is_pair(struct turn *t, size_t listed)
{
	size_t wanted = MAX(listed, (size_t)t->config->bootstrap_expect);

	if (!enrolled_count(t))
		return (false);
	wanted = MAX(wanted, t->enrolled_count);
	buf_reset(&t->run->why);
	buf_printf(&t->run->why, "only 2 of %zu servers have a vote", wanted);
	return (wanted == 2);
}

/* Returns whether the other voters are a quorum. In a cluster of two servers
 * the other never is, so it only has to be healthy. */
static bool
can_be_spared(struct turn *t)
{
	const struct json *servers = health_read(t);
	size_t listed = 0, voters = 0, others = 0, healthy = 0;

	if (servers == NULL)
		return (false);
	buf_put_text(&t->run->why, "too few other servers are healthy");
	DOC_FOREACH(server, servers) {
		listed++;
		if (!doc_is(server, "Voter", "true"))
			continue;
		voters++;
		if (doc_is(server, "Name", t->config->node_name))
			continue;
		others++;
		if (doc_is(server, "Healthy", "true"))
			healthy++;
		else
			buf_printf(&t->run->why, "; %s is not",
			    run_quote(
				t->run, doc_text(t->run, server, "Name")));
	}
	t->was_voter = others < voters;
	if (voters == 2 && t->was_voter && healthy == 1)
		return (is_pair(t, listed));
	return (voters > 0 && healthy >= MIN(voters / 2 + 1, others));
}

static bool
has_caught_up(struct turn *t, uint64_t index)
{
	const struct json *servers = health_read(t);
	const struct json *own =
	    doc_find(servers, "Name", t->config->node_name);

	if (servers != NULL)
		buf_put_text(
		    &t->run->why, "the leader does not count it as healthy");
	return (doc_is(own, "Healthy", "true") &&
		(doc_is(own, "Voter", "true") || !t->was_voter) &&
		number_of(t, own, "LastIndex") >= index);
}

/* --- Tickets. --- */

static const char *
description_of(struct turn *t)
{
	return (run_printf(t->run, TICKET_PREFIX "%s", t->config->node_name));
}

static const struct json *
ticket_create(struct turn *t)
{
	struct run *run = t->run;
	struct json *body = doc_of_pair(run, "Description", description_of(t));
	struct json *yes = doc_new(run, JSON_BOOL);

	yes->boolean = true;
	doc_set(run, body, "Local", yes);
	doc_set_text(run, body, "ExpirationTTL", TICKET_TTL);
	return (ask(t, "PUT", "/v1/acl/token", body));
}

/* If this fails, the next server deletes the ticket as abandoned. */
static void
ticket_delete(struct turn *t, const char *id)
{
	if (id != NULL)
		(void)ask(t, "DELETE",
		    run_printf(t->run, "/v1/acl/token/%s", id), NULL);
	t->is_refused = false;
	buf_reset(&t->run->why);
}

/* Returns the tickets, or NULL and run->why. Each enrolled machine has a token,
 * so the whole list is freed at once, and not kept until the command ends. */
static const struct json *
tickets_read(struct turn *t)
{
	struct arena arena = { 0 };
	const struct json *tokens =
	    ask_into(t, &arena, "GET", "/v1/acl/tokens", NULL);
	bool is_read = tokens != NULL;
	struct buf items = { 0 };

	DOC_FOREACH(token, tokens) {
		const struct json *text = json_get(token, "Description");

		if (text == NULL ||
		    !slice_starts_with(text->text, SLICE(TICKET_PREFIX)))
			continue;
		if (items.size > 0)
			buf_put_u8(&items, ',');
		buf_put_slice(&items, doc_encode(t->run, token));
	}
	arena_deinit(&arena);
	if (!is_read)
		return (NULL);
	return (run_parse(t->run,
	    arena_printf(&t->run->arena, "[%s]", run_keep(t->run, &items))));
}

/* Returns the oldest ticket, or NULL and run->why. Creates this server's ticket
 * if it is missing, and deletes those of its killed commands. */
static const struct json *
queue_enter(struct turn *t)
{
	const struct json *tokens = tickets_read(t);
	const struct json *first = NULL, *own = NULL;

	if (tokens == NULL)
		return (NULL);
	DOC_FOREACH(token, tokens) {
		const char *text = doc_text(t->run, token, "Description");

		if (first == NULL || number_of(t, token, "CreateIndex") <
					 number_of(t, first, "CreateIndex"))
			first = token;
		if (strcmp(text, description_of(t)) != 0)
			continue;
		if (t->ticket != NULL && doc_is(token, "AccessorID", t->ticket))
			own = token;
		else
			ticket_delete(t, doc_text(t->run, token, "AccessorID"));
	}
	if (own != NULL)
		return (first);
	if ((own = ticket_create(t)) != NULL) {
		t->ticket = doc_text(t->run, own, "AccessorID");
		buf_put_text(&t->run->why, "it has just entered the queue");
	}
	return (NULL);
}

/* --- The turn. --- */

/* The timeout begins anew whenever the queue moves, so that it does not depend
 * on the number of servers. */
static bool
queue_await(struct turn *t)
{
	struct run *run = t->run;
	struct patience p = patience_begin(
	    run, "this server's turn to restart", t->timeout, PAUSE_MAX);
	struct instant usable_since = instant_now();
	const char *holder = "";

	health_allow(t);
	do {
		const struct json *first = queue_enter(t);

		if (first != NULL && !doc_is(first, "AccessorID", holder)) {
			holder = doc_text(run, first, "AccessorID");
			usable_since = instant_now();
			p.deadline = instant_add(usable_since, t->timeout);
		}
		if (first == NULL || !can_be_spared(t)) {
			usable_since = instant_now();
			continue;
		}
		if (strcmp(holder, t->ticket) == 0)
			return (true);
		if (instant_since(instant_now(), usable_since).ns >
		    SECONDS(ABANDONED_S).ns)
			ticket_delete(t, holder);
		buf_reset(&run->why);
		buf_printf(&run->why, "%s has the turn",
		    run_quote(run, doc_text(run, first, "Description") +
				       strlen(TICKET_PREFIX)));
	} while (
	    !t->is_refused && patience_lasts(&p, run_keep(run, &run->why)));
	return (false);
}

/* Wait until the cluster can spare this server, if the token may read that. */
static bool
spare_await(struct turn *t)
{
	struct patience p =
	    patience_begin(t->run, "the other servers", t->timeout, PAUSE_MAX);

	t->is_refused = false;
	while (!can_be_spared(t) && !t->is_refused)
		if (!patience_lasts(&p, run_keep(t->run, &t->run->why)))
			return (false);
	return (true);
}

/* Servers that began together restart in the order of their addresses. So do
 * those that have waited together for a missing one. */
static bool
rank_await(struct turn *t, const struct json *voters)
{
	struct slice own = slice_of_text(t->config->advertise_address);
	const char *cause = run_keep(t->run, &t->run->why);
	struct host_and_port other;
	unsigned seconds = 0;

	if (!spare_await(t))
		return (false);
	DOC_FOREACH(voter, voters)
		if (host_port_split(voter->text, &other) &&
		    slice_compare(other.host, own) < 0)
			seconds += SPACING_S;
	say_error("Warning: the servers cannot agree on turns, so this one "
		  "restarts in %u s: %s",
	    seconds, cause);
	sleep(seconds);
	t->is_ranked = !t->is_refused;
	return (spare_await(t));
}

/* Returns whether a server that finds no leader may restart. One that has not
 * enrolled asks a single address, so silence says nothing about its cluster. */
static bool
leaderless_judge(struct turn *t)
{
	const char *cause = run_keep(t->run, &t->run->why);

	if (!t->has_answered && t->config->keys.enroll.ca_key.size == 0) {
		say_error("Cannot ask the agent for its leader. Check "
			  "CONSUL_HTTP_ADDR and the variables for TLS: %s",
		    cause);
		return (false);
	}
	say_error("Warning: no leader answers, so this server restarts "
		  "without waiting for its turn. %s",
	    cause);
	return (true);
}

bool
turn_take(struct turn *t)
{
	const struct json *voters;
	bool may_restart = true;

	if (!t->config->is_server)
		return (true);
	fflush(stdout);
	disconnect(t);
	if ((voters = voters_await(t, SECONDS(ELECTION_S))) == NULL)
		may_restart = leaderless_judge(t);
	else if (voters->first != NULL && voters->first->next != NULL &&
		 !queue_await(t)) {
		may_restart = t->is_refused && rank_await(t, voters);
		ticket_delete(t, t->ticket);
		t->ticket = NULL;
	}
	buf_reset(&t->run->why);
	return (may_restart);
}

/* Autopilot's report may be from before the restart. So it has to show that the
 * server has a later write, for which a second ticket serves. Without tickets,
 * a later report has to do. */
bool
turn_end(struct turn *t)
{
	struct run *run = t->run;
	struct patience p = patience_begin(
	    run, "this server to catch up", t->timeout, PAUSE_MAX);
	const struct json *later;
	uint64_t index = 0;

	if (t->ticket == NULL && !t->is_ranked)
		return (true);
	p.next_report = instant_add(instant_now(), SECONDS(ELECTION_S));
	if (t->is_ranked) {
		sleep(HEALTH_AGE_S);
	} else {
		while ((later = ticket_create(t)) == NULL)
			if (!patience_lasts(&p, run_keep(run, &run->why)))
				return (false);
		ticket_delete(t, doc_text(run, later, "AccessorID"));
		index = number_of(t, later, "CreateIndex");
	}
	while (!has_caught_up(t, index))
		if (!patience_lasts(&p, run_keep(run, &run->why)))
			return (false);
	ticket_delete(t, t->ticket);
	return (true);
}
