/* The order in which configuration entries are copied; see entries_plan.h. */
#include "chain.h"
#include "common/model/mesh/entry.h"
#include "entries.h"
#include "entries_plan.h"

/* A detour goes through all forms, in this order. Ending with FORM_OURS
 * restores a detached entry whose new form is refused. */
enum entry_form {
	FORM_OURS_DETACHED,
	FORM_TCP, /* like the next, except after tcp_impose() */
	FORM_THEIRS_DETACHED,
	FORM_THEIRS,
	FORM_OURS,
	FORM_COUNT,
};

/* An entry of either datacenter. NULL stands for its absence. */
struct item {
	enum entry_kind kind;
	struct slice name;
	const struct config_entry *forms[FORM_COUNT];
	const struct config_entry *now; /* in the trial state */
	bool is_stuck;	/* no order has led to one of its forms */
	bool is_traced; /* the entries in its way are detached */
	bool is_detached;
};

struct planner {
	struct arena *arena; /* lent */
	struct state trial;
	struct item *items;
	size_t count;
	struct entries_plan plan;
	struct buf refusal; /* the last one of FORM_THEIRS */
};

/* --- Pairing the entries. --- */

static void
item_add(struct planner *p, const struct config_entry *ours,
    const struct config_entry *theirs)
{
	const struct config_entry *e = theirs != NULL ? theirs : ours;

	assert(e != NULL);
	p->items[p->count++] = (struct item){ .kind = entry_kind_of(e->kind),
		.name = e->name,
		.forms = { [FORM_THEIRS] = theirs, [FORM_OURS] = ours } };
}

static const struct config_entry *
copy_of(struct planner *p, const struct config_entry *e)
{
	struct config_entry *copy = arena_alloc(p->arena, sizeof(*copy));

	type_copy(&config_entry_type, e, p->arena, copy);
	return (copy);
}

/* Returns our entry of the same kind and name; `theirs` if both are equal. */
static const struct config_entry *
counterpart(
    struct planner *p, const struct state *s, const struct config_entry *theirs)
{
	const struct config_entry *ours = entries_find(
	    s, p->arena, entry_kind_of(theirs->kind), theirs->name);
	struct config_entry alike = *theirs;

	if (ours == NULL)
		return (NULL);
	alike.indexes = ours->indexes;
	return (type_equal(&config_entry_type, ours, &alike)
		    ? theirs
		    : copy_of(p, ours));
}

/* Certificates come first, so that no listener names one before it is there.
 * Deletions are last already. */
static void
certificates_advance(struct planner *p)
{
	size_t count = p->count;
	struct item *all = arena_array(p->arena, count, sizeof(*all));
	size_t sorted = 0;

	for (int pass = 0; pass < 2; pass++)
		for (size_t i = 0; i < count; i++)
			if ((p->items[i].kind == ENTRY_INLINE_CERT ||
				p->items[i].kind == ENTRY_FILE_CERT) ==
			    (pass == 0))
				all[sorted++] = p->items[i];
	for (size_t i = 0; i < count; i++)
		p->items[i] = all[i];
}

static void
items_pair(struct planner *p, const struct state *ours,
    const struct config_entry *theirs, size_t their_count)
{
	struct state listed;
	const struct row *row;

	state_init(&listed);
	for (size_t i = 0; i < their_count; i++) {
		/* Intentions are replicated by their own list. */
		if (entry_kind_of(theirs[i].kind) == ENTRY_INTENTIONS ||
		    state_find(&listed, ORDER_ENTRIES,
			KEY(&listed.arena, theirs[i].kind, theirs[i].name)) !=
			NULL)
			continue;
		state_put(&listed, row_of_entry(&theirs[i]));
		item_add(p, counterpart(p, ours, &theirs[i]), &theirs[i]);
	}
	certificates_advance(p);
	STATE_EACH(ours, ORDER_ENTRIES, SLICE(""), row)
		if (state_find_same(&listed, row) == NULL)
			item_add(p, copy_of(p, ENTRY_OF(row)), NULL);
	state_deinit(&listed);
}

/* --- Trying writes. --- */

/* Start again from our entries, with an empty plan. */
static void
trial_reset(struct planner *p)
{
	state_deinit(&p->trial);
	state_init(&p->trial);
	p->plan.count = 0;
	for (struct item *it = p->items; it < p->items + p->count; it++) {
		it->now = it->forms[FORM_OURS];
		if (it->now != NULL)
			state_put(&p->trial, row_of_entry(it->now));
	}
}

static const struct config_entry *
goal_of(const struct item *it, enum entry_form form)
{
	if (!it->is_detached)
		return (form == FORM_OURS_DETACHED || form == FORM_OURS
			    ? it->now
			    : it->forms[FORM_THEIRS]);
	if (form == FORM_OURS && it->now == it->forms[FORM_THEIRS])
		return (it->now);
	return (it->forms[form]);
}

/* Returns true if a write was needed, has passed, and is now in the plan. */
static bool
item_advance(struct planner *p, struct item *it, enum entry_form form)
{
	const struct config_entry *goal = goal_of(it, form);
	const struct entry_write w = { goal == NULL,
		goal == NULL ? it->now : goal };
	struct config_entry_request r = {
		.op = w.is_deletion ? SLICE("delete") : SLICE("upsert")
	};
	bool is_done;

	if (goal == it->now)
		return (false);
	r.entry = *w.entry;
	state_begin(&p->trial, p->trial.index + 1);
	if (entries_apply(&p->trial, &r, &is_done) == ERR_OK) {
		assert(p->plan.count < p->count * FORM_COUNT);
		p->plan.writes[p->plan.count++] = w;
		it->now = goal;
		return (true);
	}
	if (form == FORM_THEIRS) {
		buf_reset(&p->refusal);
		buf_put_slice(&p->refusal, buf_slice(&p->trial.why));
	}
	return (false);
}

/* Bring as many entries as possible to a form. A refused write may pass after
 * others. Returns the number of entries that are left. */
static size_t
settle(struct planner *p, enum entry_form form)
{
	size_t left = 0;

	for (bool has_moved = true; has_moved;) {
		has_moved = false;
		for (size_t i = 0; i < p->count; i++)
			has_moved |= item_advance(p, &p->items[i], form);
	}
	for (struct item *it = p->items; it < p->items + p->count; it++)
		if (it->now != goal_of(it, form)) {
			it->is_stuck = true;
			left++;
		}
	return (left);
}

/* --- Detours. --- */

/* Returns the entry without its links to other services. Only a resolver
 * remains, because other entries may need its subsets. */
static const struct config_entry *
detached(struct planner *p, const struct item *it, enum entry_form form)
{
	const struct config_entry *e = it->forms[form];
	struct config_entry *bare;

	if (e == NULL || it->kind != ENTRY_RESOLVER)
		return (NULL);
	if (e->redirect == NULL && e->failover.count == 0)
		return (e);
	bare = arena_alloc(p->arena, sizeof(*bare));
	*bare = *e;
	bare->redirect = NULL;
	bare->failover.count = 0;
	return (bare);
}

/* Does the stuck entry apply to this service? */
static bool
applies(struct planner *p, const struct item *stuck, struct slice service)
{
	if (stuck->kind != ENTRY_PROXY_DEFAULTS)
		return (slice_equal_fold(stuck->name, service));
	return (entries_find(&p->trial, &p->trial.arena, ENTRY_SERVICE_DEFAULTS,
		    service) == NULL);
}

static bool
is_in_way(
    struct planner *p, const struct config_entry *e, const struct item *stuck)
{
	struct slice_list related;

	if (e == NULL)
		return (false);
	arena_reset(&p->trial.arena);
	related = entry_related(e, &p->trial.arena);
	for (size_t i = 0; i < related.count; i++)
		if (applies(p, stuck, related.items[i]))
			return (true);
	return (related.count > 0 && applies(p, stuck, e->name));
}

/* Let a service speak tcp during the detour. */
static void
tcp_impose(struct planner *p, struct slice service)
{
	struct config_entry *tcp = arena_alloc(p->arena, sizeof(*tcp));
	struct item *it = p->items, *end = p->items + p->count;

	tcp->kind = entry_kind_name(ENTRY_SERVICE_DEFAULTS);
	tcp->name = service;
	while (it < end && (it->kind != ENTRY_SERVICE_DEFAULTS ||
			       !slice_equal_fold(it->name, service)))
		it++;
	if (it == end)
		p->items[p->count++] =
		    (struct item){ ENTRY_SERVICE_DEFAULTS, service };
	if (it->forms[FORM_THEIRS] != NULL)
		*tcp = *it->forms[FORM_THEIRS];
	tcp->protocol = SLICE("tcp");
	it->forms[FORM_OURS_DETACHED] = it->forms[FORM_OURS];
	it->forms[FORM_TCP] = tcp;
	it->forms[FORM_THEIRS_DETACHED] = it->forms[FORM_THEIRS];
	it->is_detached = it->is_stuck = true;
}

/* A tcp listener may keep a service that turns to another protocol, but can
 * only be written while that service speaks tcp. */
static void
listeners_trace(struct planner *p, struct item *stuck)
{
	const struct config_entry *e = stuck->forms[FORM_THEIRS];

	for (size_t i = 0; e != NULL && i < e->listeners.count; i++) {
		const struct ingress_listener *l = &e->listeners.items[i];

		if (!slice_is(l->protocol, "tcp") || l->services.count != 1)
			continue;
		tcp_impose(p, l->services.items[0].name);
		stuck->forms[FORM_TCP] = stuck->forms[FORM_THEIRS_DETACHED] = e;
	}
}

static void
stuck_trace(struct planner *p, struct item *stuck)
{
	stuck->is_traced = true;
	for (struct item *it = p->items; it < p->items + p->count; it++) {
		if (it->is_detached ||
		    (!is_in_way(p, it->forms[FORM_OURS], stuck) &&
			!is_in_way(p, it->forms[FORM_THEIRS], stuck)))
			continue;
		it->is_detached = true;
		it->forms[FORM_OURS_DETACHED] = detached(p, it, FORM_OURS);
		it->forms[FORM_TCP] = it->forms[FORM_THEIRS_DETACHED] =
		    detached(p, it, FORM_THEIRS);
	}
}

/* Detach the entries in the way of newly stuck ones; false if none is new. */
static bool
detour_widen(struct planner *p)
{
	bool is_wider = false;

	for (struct item *it = p->items; it < p->items + p->count; it++)
		if (it->is_stuck && !it->is_traced) {
			stuck_trace(p, it);
			listeners_trace(p, it);
			is_wider = true;
		}
	return (is_wider);
}

/* Plan a detour that leaves fewer than `left` differences, and nothing
 * detached. Any other would disturb traffic in every round, for no gain. */
static bool
detour_find(struct planner *p, size_t *left)
{
	while (detour_widen(p)) {
		size_t then_left;

		trial_reset(p);
		settle(p, FORM_OURS_DETACHED);
		settle(p, FORM_TCP);
		settle(p, FORM_THEIRS_DETACHED);
		then_left = settle(p, FORM_THEIRS);
		if (settle(p, FORM_OURS) == 0 && then_left < *left) {
			*left = then_left;
			return (true);
		}
	}
	return (false);
}

struct entries_plan
entries_plan(const struct state *ours, const struct config_entry *theirs,
    size_t their_count, struct arena *arena)
{
	struct planner p = { .arena = arena };
	size_t room = their_count + state_count(ours, TABLE_ENTRIES), left;

	for (size_t i = 0; i < their_count; i++)
		room += theirs[i].listeners.count; /* for tcp_impose() */
	p.items = arena_array(arena, room, sizeof(*p.items));
	p.plan.writes =
	    arena_array(arena, room * FORM_COUNT, sizeof(*p.plan.writes));
	items_pair(&p, ours, theirs, their_count);
	state_init(&p.trial);
	trial_reset(&p);
	left = settle(&p, FORM_THEIRS);
	/* A detour waits for a plan of its own, which keeps it short. But
	 * broken chains could refuse its writes then. */
	if (left > 0 && (p.plan.count == 0 || !chain_all_fit(&p.trial)) &&
	    !detour_find(&p, &left)) {
		trial_reset(&p);
		settle(&p, FORM_THEIRS);
	}
	if (left > 0)
		p.plan.refusal = arena_copy(arena, buf_slice(&p.refusal));
	buf_deinit(&p.refusal);
	state_deinit(&p.trial);
	return (p.plan);
}

/* --- The order of new entries. --- */

/* Plan the writes of the new entries that pass, and return how many are left.
 */
static size_t
additions_settle(struct planner *p, bool is_defaults_first)
{
	static const enum entry_kind first[] = { ENTRY_PROXY_DEFAULTS,
		ENTRY_SERVICE_DEFAULTS };

	trial_reset(p);
	for (size_t k = 0; is_defaults_first && k < COUNT_OF(first); k++)
		for (size_t i = 0; i < p->count; i++)
			if (p->items[i].kind == first[k])
				item_advance(p, &p->items[i], FORM_THEIRS);
	return (settle(p, FORM_THEIRS));
}

/* Neither order is always better: a redirect fixes the protocols of its
 * services, and a tcp listener must precede another protocol. */
void
entries_plan_order(const struct state *s, struct config_entry *entries,
    size_t count, struct arena *arena)
{
	size_t room = count + state_count(s, TABLE_ENTRIES), left;
	struct planner p = { .arena = arena };
	const struct row *row;

	p.items = arena_array(arena, room, sizeof(*p.items));
	p.plan.writes = arena_array(arena, count, sizeof(*p.plan.writes));
	for (size_t i = 0; i < count; i++)
		item_add(&p, NULL, copy_of(&p, &entries[i]));
	STATE_EACH(s, ORDER_ENTRIES, SLICE(""), row)
		item_add(&p, ENTRY_OF(row), ENTRY_OF(row));
	state_init(&p.trial);
	left = additions_settle(&p, false);
	if (left > 0 && additions_settle(&p, true) > left)
		additions_settle(&p, false);
	for (size_t i = 0; i < p.plan.count; i++)
		*entries++ = *p.plan.writes[i].entry;
	for (size_t i = 0; i < count; i++)
		if (p.items[i].now == NULL)
			*entries++ = *p.items[i].forms[FORM_THEIRS];
	buf_deinit(&p.refusal);
	state_deinit(&p.trial);
}
