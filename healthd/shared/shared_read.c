/*
 * Reads the shared instances for the lists of /v1/agent/, and decides which
 * rows a caller sees if the agent's own table has the same IDs.
 */
#include "common/codec/type_load.h"
#include "common/model/errors.h"
#include "common/model/outage_texts.h"
#include "healthd/core/id_owner.h"
#include "shared_caller.h"

#define READ_DEADLINE  SECONDS(1) /* then this server's own copy is read */
#define READ_WAIT      SECONDS(60)
#define GENERATION_BIT (UINT64_C(1) << 62)

/* A read of the shared instances; in the arena of its call. */
struct reading {
	struct healthd *healthd; /* lent */
	struct call *call;
	const struct agent_services_request *request;
	listing_fn *done;
	struct shared_query query;
	uint64_t ask;
};

/* --- What the caller sees. --- */

bool
listing_shows_service(const struct listing *all, const struct local_service *s)
{
	const struct agent_services_request *q = all->request;

	return (
	    !s->mark.is_deleted &&
	    (q->id.size == 0 || slice_equal(q->id, s->row.id)) &&
	    (q->name.size == 0 || slice_equal(q->name, s->service.service)) &&
	    !(all->omits_remote && s->is_from_remote) &&
	    !(all->omits_local &&
		(s->is_from_local || s->source == SOURCE_FILE)) &&
	    table_find(&all->covered_services, s->row.id) == NULL);
}

bool
listing_shows_check(const struct listing *all, const struct local *l,
    const struct health_check *c)
{
	const struct local_service *s = local_service_find(l, c->service_id);

	return ((s == NULL || listing_shows_service(all, s)) &&
		table_find(&all->covered_checks, c->check_id) == NULL);
}

static enum id_owner_kind
owner_kind_of(const struct reading *r, bool is_check, struct slice id)
{
	const struct agent_sender *sender = &r->request->sender;

	return (id_owner_of(&r->healthd->local, sender, is_check, id).kind);
}

/* Returns whether the agent's entry comes before a shared one. Several teams
 * may call from one remote address, so there the token must be the same too. */
static bool
is_first(const struct reading *r, bool is_check, const struct row *row,
    struct slice token)
{
	return (owner_kind_of(r, is_check, row->id) == ID_OWNER_CALLER &&
		(!r->request->sender.is_remote ||
		    slice_equal(token, r->request->token)));
}

static void
services_merge(const struct reading *r, struct listing *all)
{
	struct shared_list *list = &all->shared;
	size_t kept = 0;

	for (size_t i = 0; i < list->services.count; i++) {
		const struct node_service *n = &list->services.items[i];
		struct local_service *own =
		    local_service_find(&r->healthd->local, n->id);

		if (own != NULL && listing_shows_service(all, own)) {
			if (is_first(r, false, &own->row, own->token))
				continue;
			table_insert(&all->covered_services, &own->row);
		}
		list->services.items[kept++] = *n;
	}
	list->services.count = kept;
}

/* Only /v1/agent/checks needs the IDs of checks to be unique. */
static void
checks_merge(const struct reading *r, struct listing *all)
{
	const struct local *l = &r->healthd->local;
	struct shared_list *list = &all->shared;
	size_t kept = 0;

	for (size_t i = 0; i < list->checks.count; i++) {
		const struct health_check *c = &list->checks.items[i];
		const struct local_service *s =
		    local_service_find(l, c->service_id);
		struct local_check *own = local_check_find(l, c->check_id);

		if (s != NULL && listing_shows_service(all, s))
			continue;
		if (r->call->method == METHOD_Agent_Checks && own != NULL &&
		    listing_shows_check(all, l, &own->check)) {
			if (is_first(r, true, &own->row, own->token))
				continue;
			table_insert(&all->covered_checks, &own->row);
		}
		list->checks.items[kept++] = *c;
	}
	list->checks.count = kept;
}

/* A forwarded caller cannot reach the services of this server's machine. If its
 * lists had their IDs, a program would take itself for registered. */
static void
read_finish(const struct reading *r, struct shared_list list)
{
	const struct agent_services_request *q = r->request;
	struct listing all = { q, list,
		.generation = list.meta.index | GENERATION_BIT,
		.omits_remote = r->query.local_to.size > 0,
		.omits_local = q->sender.is_forwarded &&
			       q->sender.node.size == 0 && q->id.size == 0 &&
			       q->name.size == 0 };

	services_merge(r, &all);
	checks_merge(r, &all);
	r->done(r->healthd, r->call, &all);
	table_deinit(&all.covered_services);
	table_deinit(&all.covered_checks);
}

/* --- Asking the leader. --- */

static answer_fn on_listed;

static struct edge *
edge_of(const struct reading *r)
{
	return (r->healthd->daemon->edges[DAEMON_catalogd]);
}

static void
on_read_cancel(struct call *call)
{
	const struct reading *r = call->user_data;

	edge_cancel(edge_of(r), r->ask);
}

/* Only the leader can leave a read that does not block unanswered for long. */
static void
read_ask(struct reading *r)
{
	const struct query_options *o = &r->query.options;
	struct duration deadline =
	    instant_since(r->call->deadline, instant_now());

	if (o->min_query_index == 0 && !o->allow_stale)
		deadline = READ_DEADLINE;
	r->ask = edge_ask(edge_of(r), METHOD_Shared_List, &shared_query_type,
	    &r->query, deadline, on_listed, r);
	r->call->user_data = r;
	r->call->on_cancel = on_read_cancel;
}

/* The agent's recovery token is unknown to the leader. It may read no service,
 * but must not fail for that. A token that may not read a shared instance may
 * mean the agent's service with its ID. */
static bool
is_harmless(const struct reading *r, struct slice error)
{
	return (
	    sharing_is_unsupported(error) ||
	    error_kind(error) == ERROR_NO_TOKEN ||
	    (error_is_denial(error) &&
		local_service_find(&r->healthd->local, r->query.id) != NULL));
}

static void
on_listed(void *arg, const struct answer *answer)
{
	struct reading *r = arg;
	struct call *call = r->call;
	struct shared_list list;

	call->on_cancel = NULL;
	if (answer->err == ERR_OK) {
		if (type_load_all(&shared_list_type, answer->body, &call->arena,
			&list) == ERR_OK)
			read_finish(r, list);
		else
			call_fail(call, OUTAGE_BAD_LEADER_RESPONSE);
	} else if (is_harmless(r, answer->text)) {
		read_finish(r, (struct shared_list){});
	} else if (error_is_denial(answer->text) ||
		   r->query.options.allow_stale) {
		call_fail_text(call, error_cause(answer->text));
	} else {
		r->query.options.allow_stale = true;
		read_ask(r);
	}
}

static void
query_fill(struct reading *r)
{
	const struct agent_services_request *q = r->request;
	enum id_owner_kind owner = owner_kind_of(r, false, q->id);

	r->query = (struct shared_query){ .id = q->id,
		.name = q->name,
		.has_checks = q->has_checks,
		.caller = caller_of(r->healthd, &q->sender, &r->call->arena),
		.options.token = q->token };
	r->query.caller.is_own_only = owner == ID_OWNER_UNCLEAR;
	if (q->sender.is_local && q->id.size == 0 && !q->has_shared)
		r->query.local_to = r->healthd->local.config.node;
	if ((q->generation & GENERATION_BIT) != 0) {
		r->query.options.min_query_index =
		    q->generation & ~GENERATION_BIT;
		r->query.options.max_query_time = READ_WAIT;
	}
}

void
shared_read(struct healthd *h, struct call *call,
    const struct agent_services_request *q, listing_fn *done)
{
	const struct local_service *own = local_service_find(&h->local, q->id);
	struct reading *r = arena_alloc(&call->arena, sizeof(*r));

	*r = (struct reading){ h, call, q, done };
	if (h->shared.mode == SHARING_OFF || q->is_for_proxy ||
	    (own != NULL && is_first(r, false, &own->row, own->token))) {
		done(h, call, &(struct listing){ .request = q });
		return;
	}
	query_fill(r);
	read_ask(r);
}
