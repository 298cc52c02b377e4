/*
 * Judges each instance or node: its checks, its tags and its address; see
 * judge.h. All that keeps a row out is told, not only the first cause.
 *
 * Tests  tests/proconsul/why_test.c, tests/system/status/why_test.py
 */
#include "common/base/advice.h"
#include "common/base/called.h"
#include "common/model/deploy_types.h"
#include "common/model/dns_instance.h"
#include "common/model/errors.h"
#include "common/model/maintenance_id.h"
#include "common/model/shared_name.h"
#include "common/model/traffic_mark_echo.h"
#include "common/model/traffic_mark_types.h"
#include "judge.h"

static struct slice
time_of(const struct judge *j, const struct check_service_node *row,
    struct slice aspect, struct slice check_id)
{
	return (facts_time_of(
	    j->facts, facts_key_of(j->arena, row, aspect, check_id)));
}

/* --- Checks. --- */

static struct slice
critical_advice(const struct health_check *c)
{
	if (slice_is(c->type, "ttl"))
		return (SLICE("The application must report to its agent within "
			      "the check's TTL."));
	if (slice_is(c->type, "kubernetes-readiness"))
		return (SLICE("Kubernetes reports that the pod is not ready or "
			      "is terminating. Run `kubectl describe pod`."));
	if (c->output.size == 0)
		return (SLICE("The check has no output. Its agent logs each "
			      "failure."));
	return (SLICE("Fix the problem that the check reports. The instance "
		      "returns to DNS as soon as the check passes."));
}

/* The command ends the line, so that it can be pasted. */
struct slice
judge_mark_cure(const struct judge *j, const struct check_service_node *row)
{
	const struct facts *f = j->facts;
	bool is_remote =
	    !slice_equal(f->question.datacenter, f->agent.datacenter);

	return (SAY(j,
	    ADVICE("To put it back into traffic%s, run: proconsul maint "
		   "-disable -node=%s -service=%s%s%s"),
	    slice_is(row->service->kind, "connect-proxy")
		? " (if the sidecar was taken out together with its service, "
		  "give that service's ID instead)"
		: "",
	    advice_word(j->arena, row->node->node),
	    advice_word(j->arena, row->service->id),
	    is_remote ? " -datacenter=" : "",
	    is_remote ? advice_word(j->arena, f->question.datacenter) : ""));
}

/* Returns the name by which a command reaches an instance. */
static const char *
name_word(const struct judge *j, const struct check_service_node *row)
{
	return (advice_word(
	    j->arena, shared_name_of(j->arena, row->node->node,
			  row->service->id, row->service->address)));
}

/* Returns the command that ends the maintenance mode of an instance. */
static struct slice
maintenance_advice(const struct judge *j, const struct check_service_node *row)
{
	struct slice node = row->node->node;

	return (SAY(j,
	    ADVICE("To end maintenance, run on %.*s: proconsul maint -disable "
		   "-service=%s"),
	    SLICE_ARGS(shared_node_is_any(node) ? SLICE("any server") : node),
	    name_word(j, row)));
}

/* Returns NULL if the check stands for no state of the node or instance. */
static struct finding *
state_add(struct judge *j, const struct check_service_node *row,
    const struct health_check *c)
{
	struct slice node = row->node->node;

	if (slice_is(c->check_id, "serfHealth") &&
	    slice_starts_with(c->output, SLICE(AGENT_LACKS_DAEMON)))
		return (finding_add_row(j, CAUSE_DAEMON_MISSING, row,
		    SLICE("one of the daemons of the node's agent is not "
			  "running"),
		    ADVICE_SLICE("Run `proconsul status` on the node.")));
	if (slice_is(c->check_id, "serfHealth"))
		return (finding_add_row(j, CAUSE_NODE_FAILED, row,
		    SLICE("the node has failed"),
		    SLICE("Start its agent, or fix the network connection to "
			  "its gossip port.")));
	if (slice_is(c->check_id, NODE_MAINTENANCE_ID))
		return (finding_add_row(j, CAUSE_NODE_MAINTENANCE, row,
		    SLICE("the node is in maintenance"),
		    SAY(j,
			ADVICE("To end maintenance, run on %.*s: proconsul "
			       "maint -disable"),
			SLICE_ARGS(node))));
	if (slice_starts_with(c->check_id, SLICE(SERVICE_MAINTENANCE_PREFIX)))
		return (finding_add_row(j, CAUSE_SERVICE_MAINTENANCE, row,
		    SLICE("it is in maintenance"), maintenance_advice(j, row)));
	if (shared_node_is_any(node) &&
	    slice_starts_with(c->check_id, SLICE(SHARED_HOLD_PREFIX)))
		return (finding_add_row(j, CAUSE_PORT_TAKEN, row,
		    SLICE("it is held critical, because another service has "
			  "taken its address and port"),
		    SAY(j,
			ADVICE("If the instance still runs, register it again. "
			       "Otherwise run on any server: proconsul "
			       "services deregister -id=%s"),
			name_word(j, row))));
	if (traffic_mark_is_check(c->check_id) &&
	    deploy_machine_of(c->notes).size > 0)
		return (judge_deployed_row(j, row, judge_mark_cure(j, row)));
	if (traffic_mark_is_check(c->check_id))
		return (finding_add_row(j, CAUSE_OUT_OF_TRAFFIC, row,
		    SLICE("it is taken out of traffic"),
		    judge_mark_cure(j, row)));
	return (NULL);
}

/* An agent registers a check as critical, and writes its first output at once. */
static bool
is_pending(const struct check_service_node *row, const struct health_check *c)
{
	return (slice_is(c->status, "critical") && c->output.size == 0 &&
		c->type.size > 0 && row_has_runner(row) &&
		c->indexes.modify_index == c->indexes.create_index);
}

static struct finding *
pending_add(struct judge *j, const struct check_service_node *row,
    const struct health_check *c)
{
	bool is_ttl = slice_is(c->type, "ttl");

	return (finding_add_row(j, CAUSE_CHECK_PENDING, row,
	    SAY(j, "%s \"%.*s\" %s",
		c->service_id.size > 0 ? "check" : "the node's check",
		SLICE_ARGS(c->check_id),
		is_ttl ? "is waiting for its first update" : "has not run yet"),
	    SAY(j,
		"%s If the check has only ever failed without any output, it "
		"looks the same.",
		is_ttl ? "The application must report to its agent within the "
			 "check's TTL."
		       : "Wait for the check's interval to pass.")));
}

static struct finding *
check_add(struct judge *j, const struct check_service_node *row,
    const struct health_check *c, bool keeps_out)
{
	struct slice text = SAY(j, "%s \"%.*s\" is %.*s",
	    c->service_id.size > 0 ? "check" : "the node's check",
	    SLICE_ARGS(c->check_id), SLICE_ARGS(c->status));
	struct slice held = SLICE(HELD_CRITICAL);
	size_t comma = slice_find(c->output, ',', 0);

	if (is_pending(row, c))
		return (pending_add(j, row, c));
	/* healthd writes "Held critical until TIME, because ...". */
	if (slice_is(c->status, "critical") &&
	    slice_starts_with(c->output, held) && comma != SIZE_MAX)
		return (finding_add_row(j, CAUSE_CHECK_CRITICAL, row,
		    SAY(j,
			"%.*s: it is flapping, so it is kept critical until "
			"%.*s",
			SLICE_ARGS(text),
			SLICE_ARGS(slice_tail(
			    slice_head(c->output, comma), held.size))),
		    SLICE("Fix whatever makes the check change its status so "
			  "often. To let the check recover immediately, set "
			  "check_damping to 0s on its agent, and reload that "
			  "agent.")));
	if (slice_is(c->status, "critical"))
		return (finding_add_row(
		    j, CAUSE_CHECK_CRITICAL, row, text, critical_advice(c)));
	return (finding_add_row(j, CAUSE_CHECK_WARNING, row, text,
	    !keeps_out ? SLICE("This check status does not remove the instance "
			       "from DNS.")
	    : j->facts->question.kind == QUESTION_QUERY
		? SLICE("Fix the problem that the check reports, or unset "
			"OnlyPassing in the query.")
		: SLICE("Fix the problem that the check reports, or unset "
			"dns_config.only_passing.")));
}

/* Returns false if a check keeps the row out. The reason of a maintenance is in
 * the notes of its check. */
static bool
checks_judge(struct judge *j, const struct check_service_node *row,
    const struct service_query *wanted)
{
	bool is_kept = floor_keeps(&j->floor, row), is_in = true;

	for (size_t i = 0; i < row->checks.count; i++) {
		const struct health_check *c = &row->checks.items[i];
		bool fails =
		    instance_is_failed_by(c->status, wanted->only_passing);
		struct finding *finding;

		if (slice_is(c->status, "passing") || traffic_mark_is_echo(c) ||
		    slices_have(&wanted->ignore_check_ids, c->check_id))
			continue;
		finding = fails ? state_add(j, row, c) : NULL;
		if (finding != NULL && c->notes.size > 0) {
			finding->output =
			    SAY(j, "%.*s%s%.*s", SLICE_ARGS(c->notes),
				c->output.size > 0 ? "; " : "",
				SLICE_ARGS(c->output));
		} else {
			if (finding == NULL)
				finding = check_add(j, row, c, fails);
			finding->output = c->output;
		}
		finding->keeps_out = fails && !is_kept;
		finding->check_id = c->check_id;
		finding->since = time_of(j, row, c->status, c->check_id);
		is_in &= !finding->keeps_out;
	}
	return (is_in);
}

/* --- Tags. --- */

/* Only a prepared query can exclude a tag, with a "!" before it. */
static bool
tags_judge(struct judge *j, const struct check_service_node *row,
    const struct slice_list *wanted)
{
	for (size_t i = 0; i < wanted->count; i++) {
		struct slice tag = wanted->items[i];
		bool is_unwanted = j->facts->question.kind == QUESTION_QUERY &&
				   slice_starts_with(tag, SLICE("!"));

		if (is_unwanted)
			tag = slice_tail(tag, 1);
		if (slices_have_fold(&row->service->tags, tag) != is_unwanted)
			continue;
		finding_add_row(j, CAUSE_TAG, row,
		    SAY(j, "it %s the tag \"%.*s\"",
			is_unwanted ? "has" : "lacks", SLICE_ARGS(tag)),
		    SLICE("Query other tags, or change the tags of the "
			  "instance."))
		    ->since = time_of(j, row, SLICE("tags"), SLICE(""));
		return (false);
	}
	return (true);
}

static void
tags_suggest(struct judge *j)
{
	const struct facts *f = j->facts;
	struct slice_list all = {};

	for (size_t i = 0; i < f->row_count; i++)
		for (size_t k = 0; k < f->rows[i].service->tags.count; k++)
			names_add(
			    &all, j->arena, f->rows[i].service->tags.items[k]);
	if (all.count > 0)
		slices_sort_unique(all.items, &all.count);
	j->report.near = names_near(&all, f->question.tag, j->arena);
}

/* --- Named ports. --- */

static bool
port_judge(struct judge *j, const struct check_service_node *row)
{
	const struct service_newer *newer = &row->service->newer;
	struct slice port = j->facts->question.port;
	struct buf advice = {};

	if (instance_has_port(row->service, port))
		return (true);
	buf_put_text(&advice, "Add the port to `ports` in the definition of "
			      "the service, or query ");
	buf_put_text(&advice, newer->ports.count > 0
				  ? "one of its ports"
				  : "the service without a port");
	for (size_t i = 0; i < newer->ports.count; i++)
		buf_printf(&advice, "%s %.*s", i == 0 ? ":" : ",",
		    SLICE_ARGS(newer->ports.items[i].name));
	buf_put_text(&advice, ".");
	finding_add_row(j, CAUSE_PORT, row,
	    SAY(j, "it has no port named \"%.*s\"", SLICE_ARGS(port)),
	    arena_take(j->arena, &advice));
	return (false);
}

/* --- The floor. --- */

/* Returns a copy of the rows that dnsd judges: those that have the tag and the
 * port, and that its token may read. */
static struct check_service_node *
floor_rows(struct judge *j, size_t *count)
{
	const struct facts *f = j->facts;
	struct check_service_node *rows =
	    arena_array(j->arena, f->row_count + 1, sizeof(*rows));

	*count = 0;
	for (size_t i = 0; i < f->row_count; i++) {
		const struct check_service_node *row = &f->rows[i];

		if (row->service != NULL &&
		    !names_have(&j->denied.nodes, row->node->node) &&
		    !names_have(&j->denied.services, row->service->service) &&
		    instance_has_port(row->service, f->question.port) &&
		    (f->question.tag.size == 0 ||
			slices_have_fold(&row->service->tags, f->question.tag)))
			rows[(*count)++] = *row;
	}
	return (rows);
}

/* Tell of a floor that would hold if it counted all these rows, which this
 * changes. Gateways that stand in for a service never have its floor. */
static void
idle_floor_tell(struct judge *j, struct check_service_node *rows, size_t count)
{
	struct floor of_all = { .is_only_passing = j->floor.is_only_passing };
	size_t left_out = 0;

	for (size_t i = 0; i < count; i++) {
		if (slice_ends_with(rows[i].service->kind, SLICE("-gateway")))
			continue;
		left_out += rows[i].floor == 0;
		rows[i].floor = j->facts->floor;
	}
	floor_judge(&of_all, rows, count);
	if (left_out > 0 && of_all.percent > 0)
		finding_add(j, CAUSE_FLOOR_IDLE,
		    SAY(j,
			"The service is set to keep failing instances in DNS "
			"while fewer than %ju %% are healthy, but none is "
			"kept. This setting ignores the %zu of %zu instances "
			"that are in maintenance or have a check that has "
			"never passed since it was registered",
			(uintmax_t)of_all.percent, left_out, count),
		    SLICE("Make the failing health checks pass at least once, "
			  "or end the maintenance. Until then, do not stop and "
			  "start other agents: a client agent that stops "
			  "leaves the cluster, and its checks then count as "
			  "newly registered."))
		    ->keeps_out = false;
}

static void
floor_tell(struct judge *j)
{
	uint64_t percent = j->facts->query_floor;
	size_t count;
	struct check_service_node *rows = floor_rows(j, &count);

	if (j->facts->question.kind != QUESTION_QUERY) {
		j->floor.is_only_passing = j->facts->agent.only_passing;
		floor_judge(&j->floor, rows, count);
		percent = j->floor.percent;
	}
	if (percent > 0)
		finding_add(j, CAUSE_FLOOR_HOLDS,
		    SAY(j,
			ADVICE("The minimum share of instances that `proconsul "
			       "protect` keeps in DNS is in effect: less than "
			       "%ju %% of the instances are healthy, so DNS "
			       "also returns failing ones"),
			(uintmax_t)percent),
		    SLICE("Fix the problems that the failing health checks "
			  "report. The minimum of healthy instances does not "
			  "keep an instance in DNS if it is in maintenance or "
			  "has never passed its checks."))
		    ->keeps_out = false;
	else if (j->facts->failover.size == 0)
		idle_floor_tell(j, rows, count);
}

/* --- What the name selects. --- */

/* The servers have run the query, so its definition only explains the result.
 */
static bool
query_judge(struct judge *j, const struct check_service_node *row)
{
	const struct facts *f = j->facts;
	bool is_in = true;

	if (names_have(
		&f->chosen, facts_key_of(j->arena, row, SLICE(""), SLICE(""))))
		return (true);
	if (f->query != NULL) {
		is_in = checks_judge(j, row, &f->query->service);
		is_in &= tags_judge(j, row, &f->query->service.tags);
	} else {
		is_in = checks_judge(j, row, &(struct service_query){});
	}
	if (is_in)
		finding_add_row(j, CAUSE_QUERY_EXCLUDES, row,
		    SLICE("the prepared query does not return this instance"),
		    SLICE(
			"Compare the instance with the query's tags, metadata "
			"and token: GET /v1/query/NAME/explain"));
	return (false);
}

static bool
selection_judge(struct judge *j, const struct check_service_node *row)
{
	const struct facts *f = j->facts;
	struct slice tag = f->question.tag;
	const struct service_query wanted = {
		.only_passing = f->agent.only_passing,
		.tags = { &tag, tag.size > 0 },
	};
	bool is_in;

	if (f->question.kind == QUESTION_QUERY)
		return (query_judge(j, row));
	if (row->service == NULL)
		return (true);
	is_in = checks_judge(j, row, &wanted);
	is_in &= port_judge(j, row);
	if (name_is_escaped(
		tag)) /* judge_name() tells why it matches no other */
		return (is_in && slices_have_fold(&row->service->tags, tag));
	return (tags_judge(j, row, &wanted.tags) && is_in);
}

/* --- Addresses. --- */

/* The change log does not tell a service's readers of its node's address. */
static struct finding *
address_add(struct judge *j, enum cause cause,
    const struct check_service_node *row, struct slice text,
    struct slice advice)
{
	struct finding *finding = finding_add_row(j, cause, row, text, advice);

	if (row->service != NULL && row->service->address.size > 0)
		finding->since = time_of(j, row, SLICE("address"), SLICE(""));
	return (finding);
}

static bool
has_srv_target(const struct judge *j, const struct check_service_node *row)
{
	const struct facts *f = j->facts;

	return (name_folded(
		    SAY(j, "%.*s.node.%.*s.%.*s", SLICE_ARGS(row->node->node),
			SLICE_ARGS(f->question.datacenter),
			SLICE_ARGS(f->agent.domain)))
		    .size > 0);
}

/* Returns false if the address makes no record. */
static bool
address_judge(struct judge *j, const struct check_service_node *row,
    const struct dns_target *to)
{
	uint16_t type = j->facts->question.type;
	bool is_ipv4 = to->ip_size == 4;

	if (to->ip_size == 0 && !name_is_of_host(to->text))
		address_add(j, CAUSE_ADDRESS_UNFIT, row,
		    SAY(j, "\"%.*s\" is neither an IP address nor a name",
			SLICE_ARGS(to->text)),
		    SLICE("Register the instance with an IP address, without "
			  "scheme, port or brackets."));
	else if (to->ip_size != 0 && type == (is_ipv4 ? DNS_AAAA : DNS_A))
		address_add(j, CAUSE_ADDRESS_FAMILY, row,
		    SAY(j, "its address %.*s is an IPv%d address",
			SLICE_ARGS(to->text), is_ipv4 ? 4 : 6),
		    SAY(j,
			"Query the record type %s, or give the instance the "
			"tagged address %s.",
			is_ipv4 ? "A" : "AAAA",
			is_ipv4 ? "lan_ipv6" : "lan_ipv4"));
	else if (type == DNS_SRV && to->is_by_node && !has_srv_target(j, row))
		finding_add_row(j, CAUSE_NAME_UNFIT, row,
		    SLICE("the node's name is not valid in DNS, so it cannot "
			  "be the target of an SRV record"),
		    SLICE("Rename the node, or give the instance an address."));
	else
		return (true);
	return (false);
}

static bool
is_ours(const struct judge *j, struct slice name)
{
	struct question q;

	facts_route(j->facts, name, DNS_A, &q);
	return (q.kind != QUESTION_REFUSED);
}

/* Returns false if the name leads to no address. Without recursors, a name
 * outside our domains is left to the client's resolver. */
static bool
alias_judge(
    struct judge *j, const struct check_service_node *row, struct slice name)
{
	const struct why_answer *a = facts_alias_of(j->facts, name);

	if (a == NULL && is_ours(j, name)) {
		j->has_blind_alias = true;
		finding_add_unknown(j,
		    SAY(j,
			"Could not check whether %.*s resolves to an address.",
			SLICE_ARGS(name)));
	}
	if (a == NULL || a->addresses > 0 ||
	    (!a->has_recursors &&
		!is_ours(j, a->alias.size > 0 ? a->alias : name)))
		return (true);
	address_add(j, CAUSE_ADDRESS_UNRESOLVED, row,
	    SAY(j,
		"its address \"%.*s\" does not resolve to an IP address (%.*s)",
		SLICE_ARGS(name), SLICE_ARGS(a->code)),
	    is_ours(j, name)
		? SAY(j, ADVICE("Find the cause: proconsul why %s"),
		      advice_word(j->arena, name))
		: SLICE("Correct the host name, or check the agent's DNS "
			"recursors."));
	return (false);
}

/* A CNAME cannot stand beside addresses, so names are given only if no instance
 * has an IP address. */
static void
names_judge(struct judge *j, const size_t *rows, size_t count)
{
	bool has_ips = j->report.given > 0;

	for (size_t i = 0; i < count; i++) {
		const struct check_service_node *row = &j->facts->rows[rows[i]];

		address_add(j, CAUSE_ADDRESS_IS_NAME, row,
		    SAY(j, "\"%.*s\" is not an IP address",
			SLICE_ARGS(facts_target_of(j->facts, row).text)),
		    has_ips
			? SLICE("Other instances have IP addresses, so only "
				"SRV queries return this instance. Register it "
				"with an IP address.")
			: SLICE("If instances are registered with host names, "
				"DNS returns only one of those names, as a "
				"CNAME record. The client or the agent's "
				"recursors must resolve that name."))
		    ->keeps_out = has_ips;
	}
	j->report.given += has_ips ? 0 : count;
}

/* --- All rows. --- */

static void
weight_judge(struct judge *j, const struct check_service_node *row)
{
	if (row->service != NULL && instance_weight(row) == 0)
		finding_add_row(j, CAUSE_WEIGHT_ZERO, row,
		    SLICE("its weight is 0"),
		    SLICE("Clients that use the weights of SRV records skip "
			  "this instance. Check the weights in its service "
			  "definition."))
		    ->keeps_out = false;
}

void
judge_rows(struct judge *j)
{
	const struct facts *f = j->facts;
	const struct question *q = &f->question;
	size_t *named = arena_array(j->arena, f->row_count + 1, sizeof(*named));
	size_t named_count = 0;

	floor_tell(j);
	for (size_t i = 0; i < f->row_count; i++) {
		const struct check_service_node *row = &f->rows[i];
		struct dns_target to = facts_target_of(f, row);
		bool is_in = judge_token_row(j, row);

		if (q->kind == QUESTION_REVERSE) {
			j->report.given += is_in;
			continue;
		}
		is_in &= selection_judge(j, row);
		if (!address_judge(j, row, &to) ||
		    (is_in && to.ip_size == 0 &&
			!alias_judge(j, row, to.text))) {
			j->has_dead_end |= is_in && to.ip_size == 0;
			continue;
		}
		if (!is_in)
			continue;
		weight_judge(j, row);
		if (to.ip_size == 0 && q->type != DNS_SRV)
			named[named_count++] = i;
		else
			j->report.given++;
	}
	j->is_unsure |= j->has_blind_alias && j->report.given == 0;
	names_judge(j, named, named_count);
	if (j->report.given == 0 && q->tag.size > 0)
		tags_suggest(j);
	if (f->failover.size > 0 && j->report.given > 0)
		finding_add(j, CAUSE_QUERY_FAILOVER,
		    SAY(j, "The query has failed over to %.*s",
			SLICE_ARGS(f->failover)),
		    SLICE("The query returns to this datacenter as soon as an "
			  "instance here is healthy again."))
		    ->keeps_out = false;
	if (q->kind == QUESTION_NODE && q->type == DNS_SRV)
		finding_block(j, CAUSE_WRONG_TYPE,
		    SLICE("A node has no SRV records"),
		    SLICE("Query the record type A or AAAA instead."));
}
