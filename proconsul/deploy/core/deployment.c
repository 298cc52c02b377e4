/*
 * The states of a deployment, and its instances; see deployment.h.
 *
 * Tests  tests/proconsul/deploy_test.c
 */
#include "deployment.h"

void
deployment_init(struct deployment *d, const struct deploy_plan *plan,
    struct arena *arena, struct instant now)
{
	*d = (struct deployment){ .plan = *plan,
		.arena = arena,
		.since = now,
		.left_out_since = INSTANT_NEVER,
		.first_yield = INSTANT_NEVER };
}

void
deployment_deinit(struct deployment *d)
{
	buf_deinit(&d->news);
	buf_deinit(&d->output);
}

void
deployment_enter(
    struct deployment *d, enum deploy_state state, struct instant now)
{
	d->state = state;
	d->since = now;
	(void)deployment_news(d);
}

void
deployment_end(struct deployment *d, enum deploy_result result)
{
	d->state = DEPLOY_ENDED;
	d->result = result;
}

struct buf *
deployment_news(struct deployment *d)
{
	buf_reset(&d->news);
	buf_reset(&d->output);
	return (&d->news);
}

const char *
deploy_result_word(enum deploy_result result)
{
#define X(id, word) word,
	static const char *const words[] = { DEPLOY_RESULTS(X) };
#undef X

	return (words[result]);
}

/* --- Choosing the instances. --- */

static bool
has_planned_id(const struct deployment *d, const struct instance *one)
{
	struct slice id = d->plan.id, name = one->name;

	if (id.size == 0 || slice_equal_fold(id, name))
		return (true);
	return (one->is_shared &&
		slice_equal_fold(
		    id, slice_head(name, name.size - one->machine.size - 1)));
}

static void
machine_add(struct deployment *d, struct slice machine)
{
	if (!slices_have_fold(&d->machines, machine))
		d->machines.items[d->machines.count++] =
		    arena_copy(d->arena, machine);
}

/* An ID also reaches a shared instance whose address is not here, as behind
 * NAT, unless several have it. */
static void
service_choose(
    struct deployment *d, const struct survey *s, const struct slice_list *here)
{
	const struct instance *far = nullptr;
	size_t near_count = 0, far_count = 0;

	for (size_t i = 0; i < s->count; i++) {
		const struct instance *one = &s->instances[i];

		if (!has_planned_id(d, one))
			continue;
		if (slices_have_fold(here, one->machine)) {
			machine_add(d, one->machine);
			near_count++;
		} else if (one->is_shared && d->plan.id.size > 0) {
			far = one;
			far_count++;
		}
	}
	if (near_count == 0 && far_count == 1)
		machine_add(d, far->machine);
	if (near_count > 0 || far_count == 1)
		return;
	if (far_count > 1)
		buf_printf(deployment_news(d),
		    "Several instances have the ID %.*s. Name one as "
		    "ID@ADDRESS",
		    SLICE_ARGS(d->plan.id));
	else
		buf_printf(deployment_news(d),
		    "The catalog has no instance %.*s%sof the service %.*s on "
		    "this machine. To start a first instance, run the command "
		    "by itself. To name a shared instance at another address, "
		    "give -id",
		    SLICE_ARGS(d->plan.id), d->plan.id.size > 0 ? " " : "",
		    SLICE_ARGS(s->service));
	deployment_end(d, RESULT_ERROR);
}

static size_t
instances_count(const struct deployment *d, const struct survey *surveys)
{
	size_t count = 0;

	for (size_t i = 0; i < d->plan.service_count; i++)
		count += surveys[i].count;
	return (count);
}

void
deployment_choose(struct deployment *d, const struct survey *surveys,
    const struct slice_list *here)
{
	d->machines.items = arena_array(
	    d->arena, instances_count(d, surveys) + 1, sizeof(struct slice));
	for (size_t i = 0; i < d->plan.service_count; i++)
		service_choose(d, &surveys[i], here);
}

static struct earlier
earlier_of(struct deployment *d, const struct instance *one)
{
	bool was_left_out = one->mark == MARK_DEPLOYMENT;

	return ((struct earlier){ .service = one->service,
	    .machine = arena_copy(d->arena, one->machine),
	    .name = arena_copy(d->arena, one->name),
	    .address = arena_copy(d->arena, one->address),
	    .port = one->port,
	    .is_chosen = has_planned_id(d, one),
	    .was_left_out = was_left_out,
	    .had_traffic = one->gets_traffic,
	    .was_held = one->hold != nullptr,
	    .reason = one->hold != nullptr
			  ? arena_copy(d->arena, one->hold->notes)
			  : SLICE(""),
	    .must_return =
		one->is_registered &&
		(was_left_out || !instance_has_status(one, "critical")) });
}

void
deployment_remember(struct deployment *d, const struct survey *surveys)
{
	d->earlier = arena_array(
	    d->arena, instances_count(d, surveys) + 1, sizeof(*d->earlier));
	d->earlier_count = 0;
	for (size_t n = 0; n < d->plan.service_count; n++)
		for (size_t i = 0; i < surveys[n].count; i++) {
			const struct instance *one = &surveys[n].instances[i];

			if (slices_have_fold(&d->machines, one->machine))
				d->earlier[d->earlier_count++] =
				    earlier_of(d, one);
		}
}

const struct earlier *
deployment_earlier(const struct deployment *d, const struct instance *one)
{
	for (size_t i = 0; i < d->earlier_count; i++) {
		const struct earlier *e = &d->earlier[i];

		if (slice_equal(e->service, one->service) &&
		    slice_equal_fold(e->machine, one->machine) &&
		    slice_equal_fold(e->name, one->name))
			return (e);
	}
	return (nullptr);
}

/* A new instance replaces the one that had its address and port. At another port
 * it may replace any, so it is held only if all were. */
const struct earlier *
deployment_held_before(const struct deployment *d, const struct instance *one)
{
	const struct earlier *held = nullptr;
	bool were_all_held = true;

	if (!one->is_registered || !deployment_owns(d, one) ||
	    deployment_earlier(d, one) != nullptr)
		return (nullptr);
	for (size_t i = 0; i < d->earlier_count; i++) {
		const struct earlier *e = &d->earlier[i];

		if (!e->is_chosen || !slice_equal(e->service, one->service))
			continue;
		if (e->was_held && e->port != 0 && e->port == one->port &&
		    slice_equal(e->address, one->address))
			return (e);
		were_all_held &= e->was_held;
		held = e;
	}
	return (were_all_held ? held : nullptr);
}

/* After the command, any new instance on this machine may be the new version. */
bool
deployment_owns(const struct deployment *d, const struct instance *one)
{
	return (slices_have_fold(&d->machines, one->machine) &&
		(has_planned_id(d, one) ||
		    (d->state >= DEPLOY_RUNNING && d->earlier != nullptr &&
			deployment_earlier(d, one) == nullptr)));
}

bool
deployment_is_out(const struct deployment *d, const struct survey *surveys)
{
	for (size_t n = 0; n < d->plan.service_count; n++)
		for (size_t i = 0; i < surveys[n].count; i++)
			if (deployment_owns(d, &surveys[n].instances[i]) &&
			    surveys[n].instances[i].mark == MARK_NONE)
				return (false);
	return (true);
}
