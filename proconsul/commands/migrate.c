/* `migrate`: moves state and clients to other servers; see move_key.h. */
#include <unistd.h>

#include "common/acl/rights.h"
#include "common/model/move_key.h"
#include "proconsul/lib/doc.h"

#define KEY "kv/" MOVE_KEY

/* clang-format off */
#define MIGRATE_OPTIONS(F)                                                     \
	F(DURATION, max_pause, "max-pause", "duration", SECONDS(20),           \
	    "When the pause ends by itself; 20s by default.")                  \
	F(BOOL, rehearses, "rehearse", "", false,                              \
	    "Only copy, and check that all client agents are ready.")
OPTIONS(migrate_options, MIGRATE_OPTIONS, CLIENT_FLAGS)

/* The index of these reads shows the last write to each kind of data. The first
 * three also change by themselves on servers that the clients have left. */
static const char *const tables[] = {
	"session/list?", "health/state/any?", "kv/?keys&separator=/",
	"catalog/nodes?", "catalog/services?", "query?", "acl/tokens?",
	"acl/policies?", "acl/roles?", "acl/auth-methods?", "acl/binding-rules?",
	"config/service-defaults?", "connect/intentions?", "connect/ca/roots?", NULL
};
/* clang-format on */

struct move {
	struct run *run;
	struct client *from, *to;
	struct duration patience;
	const char *id;	     /* of the successors' log */
	char node[256];	     /* the name of a client */
	const char *session; /* of our pause */
	struct response last;
};

/* Returns the body. A failure ends the command, but not a 404, a failed join,
 * or the answer that ACLs or Connect are off. */
static struct slice ask(struct move *, struct client *, const char *method,
    const char *path, struct slice body);

/* Print run->why, end our pause, and exit. */
static _Noreturn void
stop(struct move *m, const char *what)
{
	const char *session = m->session;

	(void)run_fail(m->run, "%s", what);
	m->session = NULL;
	if (session != NULL)
		ask(m, m->from, "PUT",
		    run_printf(m->run, "session/destroy/%s", session),
		    SLICE(""));
	exit(1);
}

static struct slice
ask(struct move *m, struct client *at, const char *method, const char *path,
    struct slice body)
{
	struct buf *why = &m->run->why;
	struct request q;

	request_init(
	    &q, &m->run->arena, method, run_printf(m->run, "/v1/%s", path));
	q.body = body;
	if (client_ask(at, &q, &m->last, why) != ERR_OK)
		stop(m, "Error in the move");
	if (m->last.status == 200 || m->last.status == 404 ||
	    strstr(path, "agent/join/") == path ||
	    error_kind(m->last.body) == ERROR_ACLS_DISABLED ||
	    slice_ends_with(m->last.body, SLICE("to use this endpoint")))
		return (m->last.body);
	response_why(&m->last, why);
	stop(m, run_printf(m->run, "Error with %s at the %s", path,
		    at == m->to ? "target" : "source"));
}

static const struct json *
get(struct move *m, struct client *at, const char *path)
{
	const struct json *doc =
	    run_parse(m->run, ask(m, at, "GET", path, SLICE("")));

	if (doc == NULL || m->last.is_filtered)
		stop(m, "Error reading, or the token may not see everything");
	return (doc);
}

/* Returns the count in the key. *rest is what follows it after a move: the
 * index of the copy, and the session. */
static long
key_read(struct move *m, struct client *at, char **rest)
{
	struct slice value =
	    ask(m, at, "GET", KEY "?raw&consistent", SLICE(""));

	if (value.size <= strlen(m->id) ||
	    !slice_starts_with(value, slice_of_text(m->id)))
		return (0);
	return (strtol(
	    arena_text(&m->run->arena, value) + strlen(m->id) + 1, rest, 10));
}

/* `query` may acquire or release the lock, which fails without our session. */
static void
key_write(struct move *m, struct client *at, const char *query, char *value)
{
	const char *path = run_printf(m->run, KEY "%s", query);

	if (!slice_starts_with(
		ask(m, at, "PUT", path, slice_of_text(value)), SLICE("true")))
		stop(m, "The pause is over, or is not ours: run this again");
}

/* Gossip may miss a member, so let the source ask this one for its tags. */
static void
client_ask_tags(struct move *m, const struct json *member)
{
	const char *ip = doc_text(m->run, member, "Addr");

	ask(m, m->from, "PUT",
	    run_printf(m->run,
		strchr(ip, ':') ? "agent/join/%%5B%s%%5D:%s"
				: "agent/join/%s:%s",
		ip, doc_text(m->run, member, "Port")),
	    SLICE(""));
}

/* Name the clients in run->why whose tag does not begin with `wanted`. Those
 * that have left (3) come back only by a restart, and then read the key. */
static void
clients_check(struct move *m, const char *wanted, bool may_ask)
{
	struct run *run = m->run;
	const struct json *late = NULL;
	struct buf names = { 0 };

	DOC_FOREACH(one, get(m, m->from, "agent/members")) {
		const struct json *tags = json_get(one, "Tags");
		const char *tag = doc_text(run, tags, MOVE_TAG);
		const char *name = doc_text(run, one, "Name");

		if (!doc_is(tags, "role", "node") || doc_is(one, "Status", "3"))
			continue;
		snprintf(m->node, sizeof(m->node), "%s", name);
		if (!doc_is(one, "Status", "1"))
			buf_printf(&names, "\n  %s has failed", name);
		else if (*tag == '\0')
			buf_printf(&names,
			    "\n  %s runs Consul, or an earlier release", name);
		else if (strstr(tag, wanted) != tag) {
			buf_printf(&names,
			    "\n  %s is not ready: see its status", name);
			late = one;
		}
	}
	if (late != NULL && may_ask)
		client_ask_tags(m, late);
	run->why = names;
}

/* Wait until the tags of all clients begin with this stage and word. */
static void
clients_await(struct move *m, long count, const char *word)
{
	struct instant until = instant_add(instant_now(), m->patience);
	struct run *run = m->run;
	const char *wanted = run_printf(run, "%s/%ld %s", m->id, count, word);
	const struct arena lasting = run->arena;

	for (unsigned round = 1;; round++) {
		buf_deinit(&run->why);
		arena_init(&run->arena);
		clients_check(m, wanted, round % 8 == 0);
		arena_deinit(&run->arena);
		run->arena = lasting;
		if (run->why.size == 0)
			return;
		if (instant_before(until, instant_now()))
			stop(m, "Error waiting for the client agents");
		usleep(25000);
	}
}

/* Stop if the source has changed one of these tables after `index`. */
static void
tables_check(struct move *m, const char *const *table, uint64_t index)
{
	for (; *table != NULL; table++) {
		ask(m, m->from, "GET",
		    run_printf(m->run, "%s&consistent", *table), SLICE(""));
		if (m->last.index > index)
			stop(m, run_printf(m->run,
				    "The copy lacks a write to /v1/%.*s at the "
				    "source",
				    (int)strcspn(*table, "?"), *table));
	}
}

static double
seconds_since(struct instant begun)
{
	return (duration_seconds(instant_since(instant_now(), begun)));
}

/* Returns the index of the copy. */
static uint64_t
copy(struct move *m)
{
	struct instant begun = instant_now();
	struct slice snapshot = ask(m, m->from, "GET", "snapshot", SLICE(""));
	uint64_t index = m->last.index;
	struct slice left_out = ask(m, m->to, "PUT", "snapshot", snapshot);

	printf("Copied up to index %" PRIu64 " in %.2f s\n%.*s", index,
	    seconds_since(begun), SLICE_ARGS(left_out));
	return (index);
}

/* The session belongs to a client, as the target drops the source's nodes. */
static void
pause_and_move(struct move *m, long count)
{
	struct run *run = m->run;
	struct json *wish = doc_of_pair(run, "LockDelay", "0s");
	uint64_t index;

	doc_set_text(run, wish, "Name", "proconsul migrate");
	doc_set_text(run, wish, "Node", m->node[0] != '\0' ? m->node : NULL);
	doc_set_duration(run, wish, "TTL", m->patience);
	m->session = doc_text(run,
	    run_parse(run, ask(m, m->from, "PUT", "session/create",
			       doc_encode(run, wish))),
	    "ID");
	key_write(m, m->from, run_printf(run, "?acquire=%s", m->session),
	    run_printf(run, "%s/%ld", m->id, count));
	clients_await(m, count, m->session);
	index = copy(m);
	clients_await(m, count, m->session); /* some may have joined */
	tables_check(m, tables, index);
	key_write(m, m->from, run_printf(run, "?release=%s", m->session),
	    run_printf(run, "%s/%ld %" PRIu64 " %s", m->id, count + 1, index,
		m->session));
}

/* The copy has the lock, so no client writes before all read at the target. We
 * write its key until its index is above all that clients have seen. Returns
 * the index of the copy. */
static uint64_t
resume(struct move *m, long count)
{
	char none[1] = "", *rest = none, *session;
	bool is_behind = key_read(m, m->to, NULL) < count;
	uint64_t seen, index;

	key_read(m, m->from, &rest);
	for (seen = m->last.index; is_behind;
	     is_behind = m->last.index < seen) {
		key_write(
		    m, m->to, "", run_printf(m->run, "%s/%ld", m->id, count));
		key_read(m, m->to, NULL);
	}
	clients_await(m, count, "");
	index = strtoull(rest, &session, 10);
	if (*session == ' ')
		ask(m, m->to, "PUT",
		    run_printf(m->run, "session/destroy/%s", session + 1),
		    SLICE(""));
	return (index);
}

/* Keys that were ever locked do not count, as sessions end by themselves. */
static void
late_writes_check(struct move *m, uint64_t index)
{
	struct run *run = m->run;

	DOC_FOREACH(key, get(m, m->from, "kv/?recurse&consistent"))
		if (doc_is(key, "LockIndex", "0") &&
		    strtoull(doc_text(run, key, "ModifyIndex"), NULL, 10) >
			index)
			buf_printf(
			    &run->why, "\n  %s", doc_text(run, key, "Key"));
	if (run->why.size > 0)
		stop(m, "The copy lacks writes to these keys at the source");
	tables_check(m, tables + 3, index);
}

/* Consul restores such intentions, but then refuses to change any. */
static void
permissions_check(struct move *m)
{
	struct run *run = m->run;
	struct slice all =
	    ask(m, m->from, "GET", "connect/intentions", SLICE(""));

	if (m->last.status != 200) /* Connect is off */
		return;
	DOC_FOREACH(one, run_parse(run, all))
		if (doc_first(json_get(one, "Permissions")) != NULL)
			buf_printf(&run->why, "\n  %s => %s",
			    doc_text(run, one, "SourceName"),
			    doc_text(run, one, "DestinationName"));
	if (run->why.size > 0)
		stop(m, "Consul cannot restore Permissions, so first replace "
			"these intentions");
}

/* Print the name of a policy if it lets a token write the key. */
static void
writer_print(struct move *m, const struct json *policy)
{
	const char *name = doc_text(m->run, policy, "Name");
	const struct rights_source source = { .origin = RIGHTS_POLICY,
		.text = slice_of_text(doc_text(m->run, policy, "Rules")) };
	struct buf why = { 0 };
	struct rights *rights = NULL;

	if (rights_new(&source, 1, RIGHTS_DENY, &rights, &why) != ERR_OK)
		printf("  %s, perhaps: %s\n", name, buf_text(&why));
	else if (rights_allow(
		     rights, RESOURCE_KEY, SLICE(MOVE_KEY), ACCESS_WRITE))
		printf("  %s\n", name);
	rights_release(rights);
	buf_deinit(&why);
}

/* Later versions of Consul have this setting one level deeper. */
static bool
allows_by_default(struct move *m)
{
	const struct json *config =
	    json_get(get(m, m->from, "agent/self"), "DebugConfig");

	return (doc_is(config, "ACLDefaultPolicy", "allow") ||
		doc_is(json_get(config, "ACLResolverSettings"),
		    "ACLDefaultPolicy", "allow"));
}

/* Say who may write the key, since from now on that moves the clients to a copy
 * that grows old. */
static void
writers_print(struct move *m)
{
	struct run *run = m->run;
	struct slice all = ask(m, m->from, "GET", "acl/policies", SLICE(""));
	bool has_acls = m->last.status == 200;

	puts("Whoever may write the key " MOVE_KEY
	     " can move the clients to the copy.");
	if (!has_acls || allows_by_default(m)) {
		printf("Anybody may write it, because ACLs %s.\n",
		    has_acls ? "allow by default" : "are off");
		return;
	}
	puts("These policies allow that:");
	DOC_FOREACH(one, run_parse(run, all))
		writer_print(m, get(m, m->from,
				    run_printf(run, "acl/policy/%s",
					doc_text(run, one, "ID"))));
}

/* Find the log ID. Returns whether the source has the successors. */
static bool
survey(struct move *m)
{
	const struct json *from =
	    json_get(get(m, m->from, "agent/self"), "Member");
	const struct json *to = json_get(get(m, m->to, "agent/self"), "Member");
	bool is_back = doc_is(json_get(from, "Tags"), "role", MOVE_ROLE);
	const struct json *dc =
	    doc_first(get(m, m->from, "catalog/datacenters"));

	m->id = doc_text(
	    m->run, json_get(is_back ? from : to, "Tags"), MOVE_ID_TAG);
	if (m->id[0] == '\0' ||
	    !doc_is(json_get(is_back ? to : from, "Tags"), "role", "consul") ||
	    !doc_find(get(m, m->from, "agent/members"), "Name",
		doc_text(m->run, to, "Name")))
		stop(m, "Give two servers of one pool, each with a leader: an "
			"old one and a successor");
	if (dc != NULL && dc->next != NULL)
		stop(m,
		    "A federation cannot be paused: see proconsul-migrate(1)");
	/* Only our tag `build` has a plus. */
	if (!strchr(doc_text(m->run, json_get(to, "Tags"), "build"), '+'))
		permissions_check(m);
	return (is_back);
}

static void
migrate(struct move *m, bool rehearses)
{
	bool is_back = survey(m);
	long at_source = key_read(m, m->from, NULL);
	long at_target = key_read(m, m->to, NULL);
	long count = at_source > at_target ? at_source : at_target;
	bool has_moved = count % 2 != is_back;
	struct instant begun;
	uint64_t index;

	if (has_moved && (count == 0 || rehearses))
		stop(m, "Nothing was changed: the clients use the target");
	if (rehearses) {
		copy(m);
		writers_print(m);
	}
	if (!has_moved)
		clients_await(m, count, MOVE_READY);
	if (rehearses)
		return;
	begun = instant_now();
	if (!has_moved)
		pause_and_move(m, count++);
	index = resume(m, count);
	if (!has_moved)
		printf("Writes were paused for %.2f s\n", seconds_since(begun));
	puts("The clients use the target");
	late_writes_check(m, index);
}

/* Servers end a session after twice its TTL. */
static int
migrate_work(struct run *run, const void *options)
{
	const struct migrate_options *o = options;
	struct client_options target = o->client;
	struct move m = { run, .patience = NANOSECONDS(o->max_pause.ns / 2) };

	if (run->argc != 1 || m.patience.ns <= 0)
		return (say_error("Give one TARGET, and a positive pause"));
	target.http_addr = run->argv[0];
	if (!run_connect(run, &o->client))
		return (1);
	m.from = run->client;
	if ((m.to = client_new(&target, &run->why)) == NULL)
		return (run_fail(run, "Error with the target's address"));
	migrate(&m, o->rehearses);
	client_free(m.to);
	return (0);
}

const struct command_spec migrate_spec = {
	.usage = "migrate [options] TARGET",
	.about = "Pauses the writes of all client agents, copies the state to "
		 "the server at TARGET, and moves the clients there.",
	.options = migrate_options,
	.work = migrate_work,
};
