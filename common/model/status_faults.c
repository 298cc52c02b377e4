/* The faults that `proconsul status` names; see status_faults.h. */
#include <inttypes.h>
#include <string.h>

#include "status_faults.h"

#define BEHIND_S 5 /* a voter that lacks an entry for so long is not well */

#define SEE_NO_LEADER \
	"See 'There is no leader' in proconsul help troubleshooting."
#define SEE_PATH                                                  \
	"See 'The path to a server is broken' in proconsul help " \
	"troubleshooting."

const struct condition_row condition_rows[FAULT_COUNT] = {
#define X(id, kind, severity, alert, words, meaning, advice) \
	{ kind, SEVERITY_##severity, words, advice },
	CONDITIONS(X)
#undef X
};

/* A node that reports only this fault is pointed to the section about it. */
#define REFUSED_THERE                                                     \
	"Run `proconsul status` on that machine. See 'A registration is " \
	"refused' in proconsul help troubleshooting."

struct status_fault
status_fault_of(
    enum status_fault_kind kind, struct slice subject, struct slice cause)
{
	static const char *const severities[] = {
		[SEVERITY_CRITICAL] = "critical",
		[SEVERITY_DEGRADED] = "degraded",
		[SEVERITY_WARNING] = "warning",
	};
	const struct condition_row *row = &condition_rows[kind];
	bool is_refused =
	    kind == FAULT_TROUBLED &&
	    slice_is(cause, condition_rows[FAULT_REGISTRATION_REFUSED].kind);

	return ((struct status_fault){
	    .kind = slice_of_text(row->kind),
	    .severity = slice_of_text(severities[row->severity]),
	    .subject = subject,
	    .words = slice_of_text(row->words + (*row->words == ' ')),
	    .cause = cause,
	    .advice = slice_of_text(is_refused ? REFUSED_THERE : row->advice),
	});
}

enum status_fault_kind
status_fault_kind(const struct status_fault *fault)
{
	enum status_fault_kind kind = 0;

	while (kind < FAULT_COUNT &&
	       !slice_is(fault->kind, condition_rows[kind].kind))
		kind++;
	return (kind);
}

bool
status_kinds_are_minor(struct slice kinds)
{
	while (kinds.size > 0) {
		struct status_fault named = { .kind = slice_take_field(
						  &kinds, ',') };
		enum status_fault_kind kind = status_fault_kind(&named);

		if (kind != FAULT_REFUSED && kind != FAULT_RELEASES &&
		    kind != FAULT_PROXY_FROZEN && kind != FAULT_PROXY_REJECTS &&
		    kind != FAULT_TASK_FALTERS)
			return (false);
	}
	return (true);
}

/* Outside issuers renew a short certificate late in its life, which is no cause
 * for a warning. */
int64_t
status_notice_seconds(int64_t lifetime_s)
{
	if (lifetime_s / 4 >= STATUS_NOTICE_S)
		return (STATUS_NOTICE_S);
	return (lifetime_s / (lifetime_s > STATUS_NOTICE_S ? 4 : 12));
}

/* Returns a copy of a list with room for one more. */
static void *
grown(struct arena *arena, const void *items, size_t count, size_t size)
{
	void *copy = arena_array(arena, count + 1, size);

	return (count > 0 ? memcpy(copy, items, count * size) : copy);
}

/* Several agents may see one clone, and its cause names both machines. All
 * voters see the same elections. */
static bool
is_same(const struct status_fault *a, const struct status_fault *b)
{
	if (status_fault_kind(a) == FAULT_CLONED &&
	    slice_equal(a->kind, b->kind))
		return (slice_equal(a->cause, b->cause));
	if (status_fault_kind(a) == FAULT_ELECTIONS)
		return (slice_equal(a->kind, b->kind));
	return (slice_equal(a->text, b->text));
}

/* Returns the new list. */
static struct status_fault *
inserted(struct arena *arena, struct status_fault *old, size_t *count,
    const struct status_fault *fault)
{
	enum status_fault_kind kind = status_fault_kind(fault);
	struct status_fault *all;
	size_t at;

	for (size_t i = 0; i < *count; i++)
		if (is_same(&old[i], fault))
			return (old);
	all = grown(arena, old, *count, sizeof(*all));
	at = (*count)++;
	for (; at > 0 && status_fault_kind(&all[at - 1]) > kind; at--)
		all[at] = all[at - 1];
	all[at] = *fault;
	return (all);
}

void
status_add(struct agent_status *s, struct arena *arena, struct status_fault f)
{
	/* The leader reports these, but is not at fault. */
	if (status_fault_kind(&f) == FAULT_FLOOR_HOLDS ||
	    status_fault_kind(&f) == FAULT_LEFT_OUT)
		f.subject = SLICE("");
	f.text = arena_printf(arena, "%.*s%s%.*s%s%.*s", SLICE_ARGS(f.subject),
	    f.subject.size > 0 ? " " : "", SLICE_ARGS(f.words),
	    f.cause.size > 0 ? ": " : "", SLICE_ARGS(f.cause));
	if (slice_is(f.severity, "warning"))
		s->warnings.items =
		    inserted(arena, s->warnings.items, &s->warnings.count, &f);
	else
		s->faults.items =
		    inserted(arena, s->faults.items, &s->faults.count, &f);
}

void
status_add_fault(struct agent_status *s, struct arena *arena,
    enum status_fault_kind kind, struct slice subject, struct slice cause,
    struct slice advice)
{
	struct status_fault fault = status_fault_of(kind, subject, cause);

	if (advice.size > 0)
		fault.advice = advice;
	status_add(s, arena, fault);
}

size_t
status_count(const struct agent_status *s, enum status_fault_kind kind)
{
	size_t count = 0;

	for (size_t i = 0; i < s->faults.count; i++)
		count += slice_is(
		    s->faults.items[i].kind, condition_rows[kind].kind);
	for (size_t i = 0; i < s->warnings.count; i++)
		count += slice_is(
		    s->warnings.items[i].kind, condition_rows[kind].kind);
	return (count);
}

void
status_add_unknown(
    struct agent_status *s, struct arena *arena, struct slice why)
{
	s->unknown.items =
	    grown(arena, s->unknown.items, s->unknown.count, sizeof(why));
	s->unknown.items[s->unknown.count++] = why;
}

struct slice
status_error_brief(struct slice error)
{
	static const char *const steps[] = { "rpc error ", "failed to ",
		"dial tcp ", "read tcp ", "write tcp ",
		"connect:", "read:", "write:", "remote error:" };
	const uint8_t *colon;
	size_t i = 0;

	while (i < COUNT_OF(steps)) {
		if (!slice_starts_with(error, slice_of_text(steps[i++])) ||
		    (colon = memmem(error.data, error.size, ": ", 2)) == NULL)
			continue;
		error = slice_tail(error, (size_t)(colon - error.data) + 2);
		i = 0;
	}
	if (slice_is(error, "EOF"))
		return (SLICE("connection closed"));
	return (error.size > STATUS_TEXT_MAX
		    ? slice_head(error, STATUS_TEXT_MAX)
		    : error);
}

/* --- Daemons. --- */

static void
state_judge(
    struct agent_status *s, struct arena *arena, const struct status_daemon *d)
{
	if (slice_is(d->state, "missing"))
		status_add_fault(
		    s, arena, FAULT_MISSING, d->name, SLICE(""), SLICE(""));
	else if (slice_is(d->state, "hangs"))
		status_add_fault(s, arena, FAULT_HANGS, d->name, SLICE(""),
		    arena_printf(arena,
			"If the watchdog does not restart it soon, run `kill "
			"-9 %" PRIu64 "`. See 'A daemon fails' in proconsul "
			"help troubleshooting.",
			d->pid));
	else if (slice_is(d->state, "starting"))
		status_add_fault(
		    s, arena, FAULT_STARTS, d->name, SLICE(""), SLICE(""));
	else if (slice_is(d->state, "unknown"))
		status_add_unknown(s, arena,
		    arena_printf(arena,
			"The state of %.*s is unknown: it runs an older "
			"release, or its metrics file in the run directory is "
			"not readable. Check the daemon's release and the "
			"file's permissions",
			SLICE_ARGS(d->name)));
}

/* The fault replaces the warning of changed files, whose advice has failed. */
static void
refusal_add(struct agent_status *s, struct arena *arena, struct slice cause)
{
	size_t kept = 0;

	for (size_t i = 0; i < s->warnings.count; i++)
		if (status_fault_kind(&s->warnings.items[i]) !=
		    FAULT_RELOAD_AWAITED)
			s->warnings.items[kept++] = s->warnings.items[i];
	s->warnings.count = kept;
	status_add_fault(s, arena, FAULT_REFUSED, SLICE(""), cause, SLICE(""));
}

void
status_judge_daemons(struct agent_status *s, struct arena *arena)
{
	const struct status_daemon *first = NULL, *other = NULL;
	struct slice refused = SLICE("");

	for (size_t i = 0; i < s->daemons.count; i++) {
		const struct status_daemon *d = &s->daemons.items[i];

		state_judge(s, arena, d);
		if (refused.size == 0)
			refused = d->refused;
		if (d->release.size == 0 || slice_is(d->state, "missing"))
			continue;
		if (first == NULL)
			first = d;
		else if (!slice_equal(d->release, first->release))
			other = d;
	}
	if (refused.size > 0)
		refusal_add(s, arena, refused);
	if (other != NULL)
		status_add_fault(s, arena, FAULT_RELEASES, SLICE(""),
		    arena_printf(arena, "%.*s runs %.*s, but %.*s runs %.*s",
			SLICE_ARGS(first->name), SLICE_ARGS(first->release),
			SLICE_ARGS(other->name), SLICE_ARGS(other->release)),
		    SLICE(""));
}

/* --- Servers. --- */

static bool
has_answered(const struct status_server *s)
{
	return (!slice_is(s->role, "unknown"));
}

bool
status_server_lags(
    const struct status_cluster *all, const struct status_server *s)
{
	return (all->leader != NULL && has_answered(s) &&
		all->leader->index > s->index &&
		all->leader->index - s->index > all->trailing_max);
}

static enum server_seen
how_seen(const struct status_cluster *all, const struct status_server *s)
{
	return (
	    all->seen != NULL ? all->seen[s - all->servers] : SEEN_BY_NOBODY);
}

static bool
is_well(const struct status_cluster *all, const struct status_server *s)
{
	if (how_seen(all, s) == SEEN_WORKING)
		return (true);
	return (s->error.size == 0 && s->behind < BEHIND_S &&
		!status_server_lags(all, s));
}

struct tally {
	size_t voters;
	size_t needed;	/* for a majority */
	size_t reached; /* voters that no error has kept from answering */
	size_t seen;	/* further voters, which only others see alive */
	size_t well;	/* voters without any fault */
	const struct status_server *claimant; /* says that it leads */
};

static struct tally
tally_of(const struct status_cluster *all)
{
	struct tally t = {};

	for (size_t i = 0; i < all->count; i++) {
		const struct status_server *s = &all->servers[i];

		if (slice_is(s->role, "leader"))
			t.claimant = s;
		if (!s->is_voter)
			continue;
		t.voters++;
		t.reached += has_answered(s) || s->error.size == 0;
		t.seen += how_seen(all, s) != SEEN_BY_NOBODY;
		t.well += is_well(all, s);
	}
	t.needed = t.voters / 2 + 1;
	return (t);
}

/* Append why there is no leader, and return the advice. */
static const char *
cause_put(const struct status_cluster *all, struct buf *out)
{
	struct tally t = tally_of(all);

	if (all->count == 0) {
		buf_put_text(out, "this agent has not discovered any server");
		return ("List the servers in retry_join. See 'An agent does "
			"not join' in proconsul help troubleshooting.");
	}
	if (t.claimant != NULL) {
		buf_printf(out,
		    "server %.*s says that it is the leader, but this server "
		    "does not recognize it as the leader",
		    SLICE_ARGS(t.claimant->name));
		return ("If this persists, read the leader's log. The leader "
			"must be able to reach this server's RPC port. If the "
			"leader has ACLs enabled, this server must have them "
			"enabled too. " SEE_PATH);
	}
	if (t.voters == 0 && all->expected == 0) {
		buf_put_text(out, "no server has bootstrap_expect set");
		return ("Set bootstrap_expect to the number of servers, or "
			"join a running cluster. " SEE_NO_LEADER);
	}
	if (t.voters == 0) {
		buf_printf(out,
		    "%zu of %" PRIu64 " expected servers have joined",
		    all->count, all->expected);
		if (all->count >= all->expected)
			return ("Fix any errors that are listed, or wait for "
				"the election. " SEE_NO_LEADER);
		return ("Start all servers with the same bootstrap_expect, and "
			"list the other servers in retry_join on "
			"each. " SEE_NO_LEADER);
	}
	if (t.reached < t.needed) {
		buf_printf(out,
		    "this agent can reach %zu of %zu voting servers, but a "
		    "quorum needs %zu",
		    t.reached, t.voters, t.needed);
		if (t.reached + t.seen >= t.needed)
			return (
			    "Gossip reports enough live servers for a quorum. "
			    "Run `proconsul status` on those servers. If it "
			    "shows a leader, the network connection from this "
			    "agent to their RPC port is broken. " SEE_PATH);
		return ("Either the servers are down, or this machine is cut "
			"off from them. Run `proconsul status` on each "
			"server. " SEE_NO_LEADER);
	}
	buf_put_text(out, "no server has won the election yet");
	return (condition_rows[FAULT_NO_LEADER].advice);
}

void
status_judge_leader(struct agent_status *s, struct arena *arena,
    const struct status_cluster *all)
{
	struct buf cause = {};
	const char *advice;

	if (all->leader != NULL) {
		s->leader = all->leader->name;
		return;
	}
	advice = cause_put(all, &cause);
	for (size_t i = 0; i < all->count; i++)
		if (all->servers[i].error.size > 0)
			buf_printf(&cause, "; %.*s: %.*s",
			    SLICE_ARGS(all->servers[i].name),
			    SLICE_ARGS(all->servers[i].error));
	/* These keep servers from an election although they run. */
	for (size_t i = 0; i < all->raised_count; i++) {
		const struct status_fault *f = &all->raised[i];
		enum status_fault_kind kind = status_fault_kind(f);
		struct slice who =
		    f->subject.size > 0 ? f->subject : SLICE("this server");

		if (kind != FAULT_LOG_INCOMPLETE && kind != FAULT_CERT_ENDED &&
		    kind != FAULT_CERT_EARLY && kind != FAULT_KEPT_OUT)
			continue;
		buf_printf(&cause, "; %.*s %.*s", SLICE_ARGS(who),
		    SLICE_ARGS(f->words));
		advice = condition_rows[kind].advice;
	}
	status_add_fault(s, arena, FAULT_NO_LEADER, SLICE(""),
	    arena_copy(arena, buf_slice(&cause)), slice_of_text(advice));
	buf_deinit(&cause);
}

static void
unreachable_add(struct agent_status *s, struct arena *arena,
    const struct status_server *one, enum server_seen seen)
{
	struct status_fault fault =
	    status_fault_of(FAULT_UNREACHABLE, one->name, one->error);

	if (seen == SEEN_WORKING) {
		/* This agent's calls still arrive at the leader. */
		fault.severity = SLICE("warning");
		fault.advice = SLICE(
		    "Another server can reach the server that did not answer. "
		    "If this persists, the network connection from this agent "
		    "to that server's RPC port is broken. " SEE_PATH);
	} else if (seen == SEEN_IN_GOSSIP)
		fault.advice =
		    SLICE("Gossip reports that server as alive. Run `proconsul "
			  "status` on that server. If its daemons are running, "
			  "the network connection from this agent to its RPC "
			  "port is broken. " SEE_PATH);
	status_add(s, arena, fault);
}

static void
server_judge(struct agent_status *s, struct arena *arena,
    const struct status_cluster *all, const struct status_server *one)
{
	if (one->error.size > 0 && !has_answered(one))
		unreachable_add(s, arena, one, how_seen(all, one));
	else if (one->error.size > 0)
		status_add_fault(
		    s, arena, FAULT_IMPAIRED, one->name, one->error, SLICE(""));
	else if (status_server_lags(all, one))
		status_add_fault(s, arena, FAULT_LAGS, one->name,
		    arena_printf(arena,
			"it is %" PRIu64 " Raft log entries behind the leader",
			all->leader->index - one->index),
		    SLICE(""));
	else if (one->behind >= BEHIND_S)
		status_add_fault(s, arena, FAULT_LAGS, one->name,
		    arena_printf(arena,
			"it has still not written a Raft log entry to its disk "
			"after %" PRIu64 " seconds",
			one->behind),
		    SLICE(""));
}

/* A single server is what its operator has chosen, unless there should be more.
 * A fault would make `status` fail in each cluster that grows. */
static void
lone_voter_judge(struct agent_status *s, struct arena *arena,
    const struct status_cluster *all)
{
	bool lacks_some = all->expected > all->count;
	uint64_t wanted = lacks_some ? all->expected : all->count;
	struct status_fault warning;

	if (wanted == 1)
		return;
	warning = status_fault_of(FAULT_TOLERANCE, SLICE(""),
	    arena_printf(arena, "only 1 of %" PRIu64 " %sservers is a voter",
		wanted, lacks_some ? "expected " : ""));
	warning.severity = SLICE("warning");
	warning.advice = SLICE(
	    "Start the other servers, or wait until they become voters. See "
	    "'Only one server has a vote' in proconsul help troubleshooting.");
	status_add(s, arena, warning);
}

void
status_judge_servers(struct agent_status *s, struct arena *arena,
    const struct status_cluster *all)
{
	struct tally t = tally_of(all);

	s->servers.items =
	    grown(arena, all->servers, all->count, sizeof(*all->servers));
	s->servers.count = all->count;
	s->older_servers = all->older_count;
	for (size_t i = 0; i < all->raised_count; i++)
		if (all->raised[i].subject.size > 0)
			status_add(s, arena, all->raised[i]);
	if (all->leader == NULL)
		return;
	for (size_t i = 0; i < all->count; i++)
		server_judge(s, arena, all, &all->servers[i]);
	if (t.voters == 1)
		lone_voter_judge(s, arena, all);
	if (t.voters > 1 && t.well <= t.needed)
		status_add_fault(s, arena, FAULT_TOLERANCE, SLICE(""),
		    arena_printf(arena,
			"%zu of %zu voting servers are healthy, and a quorum "
			"needs %zu",
			t.well, t.voters, t.needed),
		    SLICE(""));
}

void
status_judge_proof(struct agent_status *s, struct arena *arena,
    const struct status_cluster *all)
{
	if (all->leader == NULL || !has_answered(all->leader))
		return;
	s->has_older_leader =
	    all->proof == NULL && slice_is(all->leader->role, "leader");
	if (all->proof == NULL && !s->has_older_leader)
		status_add_unknown(s, arena,
		    SLICE("It is not known whether writes work, because the "
			  "leader is changing. Try again in a few seconds"));
	if (all->proof != NULL && !all->proof->has_committed &&
	    status_count(s, FAULT_WRITES_FAIL) == 0)
		status_add_unknown(s, arena,
		    SLICE("It is not known whether writes work: the leader has "
			  "not committed a write recently. Try again in 15 "
			  "seconds, or read the leader's log"));
	for (size_t i = 0; i < all->count; i++)
		if (all->servers[i].is_unproven &&
		    is_well(all, &all->servers[i]))
			status_add_unknown(s, arena,
			    arena_printf(arena,
				"It is not known whether %.*s can write to its "
				"Raft log: that server has not confirmed a "
				"write recently. Try again in 15 seconds, or "
				"check its disk",
				SLICE_ARGS(all->servers[i].name)));
}

/* --- The backup. --- */

void
status_judge_backup(struct agent_status *s, struct arena *arena,
    const struct status_cluster *all)
{
	const struct status_backup *b = all->backup;

	s->backup = all->backup;
	if (b != NULL && b->overdue > 0 && b->age > b->overdue)
		status_add_fault(
		    s, arena, FAULT_BACKUP, SLICE(""), SLICE(""), SLICE(""));
}
