/*
 * Decides whether the new version works; see deployment.h.
 *
 * The catalog alone cannot tell: it may show the old version's last heartbeat,
 * or hide new failures behind a threshold. So each check needs a passing result
 * from after the command. The catalog must agree, because the next machine counts
 * on the instance being in traffic.
 *
 * Tests  tests/proconsul/deploy_test.c
 */
#include "deployment.h"

/* Returns false, after making the result the news, unless it has passed since
 * the command. */
static bool
result_judge(struct deployment *d, const struct survey *s,
    const struct health_check *c, const struct check_result *r)
{
	int64_t since_ms =
	    instant_since(s->asked, d->since).ns / MILLISECONDS(1).ns;

	if (r == nullptr || r->status.size == 0 || since_ms <= 0 ||
	    r->age_ms >= (uint64_t)since_ms) {
		buf_printf(deployment_news(d),
		    "The check %.*s has had no %s since the command",
		    SLICE_ARGS(c->check_id),
		    slice_is(c->type, "ttl") ? "heartbeat" : "result");
		if (!slice_is(c->status, "passing") && c->output.size > 0) {
			buf_printf(
			    &d->news, ", and is %.*s", SLICE_ARGS(c->status));
			buf_put_slice(&d->output, c->output);
		}
		return (false);
	}
	if (slice_is(r->status, "passing"))
		return (true);
	buf_printf(deployment_news(d), "The check %.*s is %.*s",
	    SLICE_ARGS(c->check_id), SLICE_ARGS(r->status));
	buf_put_slice(&d->output, r->output);
	return (false);
}

/* Adds the number of the check's results to *count. */
static bool
results_judge(struct deployment *d, const struct survey *s,
    const struct instance *one, const struct health_check *c, size_t *count)
{
	const struct check_results *all = &s->results[one->is_shared];
	size_t before = *count;

	for (size_t i = 0; i < all->results.count; i++) {
		if (!instance_has_result(one, c, &all->results.items[i]))
			continue;
		if (!result_judge(d, s, c, &all->results.items[i]))
			return (false);
		++*count;
	}
	/* A new leader may not run the check yet. */
	if (*count == before && one->is_shared && s->has_results)
		return (result_judge(d, s, c, nullptr));
	return (true);
}

/* Returns whether the instance is known to work. If not, the news say why. */
static bool
works(struct deployment *d, const struct survey *s, const struct instance *one)
{
	size_t count = 0;

	for (size_t i = 0; i < one->own_check_count; i++)
		if (!results_judge(d, s, one, one->checks[i], &count))
			return (false);
	for (size_t i = 0; i < one->check_count; i++) {
		const struct health_check *c = one->checks[i];

		if (slice_is(c->status, "passing"))
			continue;
		buf_printf(deployment_news(d),
		    "The check %.*s is %.*s in the catalog",
		    SLICE_ARGS(c->check_id), SLICE_ARGS(c->status));
		buf_put_slice(&d->output, c->output);
		return (false);
	}
	if (count > 0 || d->plan.has_fixed_wait)
		return (true);
	buf_printf(deployment_news(d), "The instance %.*s has no check",
	    SLICE_ARGS(one->name));
	return (false);
}

/* One service after the command. */
struct recovery {
	struct deployment *deployment; /* lent */
	const struct survey *survey;   /* lent */
	bool *is_working;	       /* for each of its instances */
};

static bool
is_candidate(const struct deployment *d, const struct instance *one)
{
	return (one->is_registered && deployment_owns(d, one));
}

static bool
is_at(const struct instance *one, struct slice address, int64_t port)
{
	return (port != 0 && one->port == port &&
		slice_equal(one->address, address));
}

/* Returns whether an instance that works has this address and port. */
static bool
is_served(const struct recovery *r, struct slice address, int64_t port)
{
	for (size_t i = 0; i < r->survey->count; i++)
		if (r->is_working[i] &&
		    is_at(&r->survey->instances[i], address, port))
			return (true);
	return (false);
}

/* An old ID may stay registered. Its mark can go if that sends no caller to a
 * dead port. */
static bool
is_harmless(const struct recovery *r, const struct instance *one)
{
	return (deployment_earlier(r->deployment, one) != nullptr &&
		(instance_has_status(one, "critical") ||
		    is_served(r, one->address, one->port)));
}

static bool
must_return(const struct recovery *r, const struct earlier *e)
{
	return (e->is_chosen && e->must_return &&
		slice_equal(e->service, r->survey->service));
}

/* Returns the index of the instance that an earlier one is now, or SIZE_MAX. */
static size_t
successor_find(const struct recovery *r, const struct earlier *e)
{
	for (size_t i = 0; i < r->survey->count; i++)
		if (r->survey->instances[i].is_registered &&
		    deployment_earlier(
			r->deployment, &r->survey->instances[i]) == e)
			return (i);
	return (SIZE_MAX);
}

/* Returns how many new instances work at ports that no earlier one had. */
static size_t
spares_count(const struct recovery *r)
{
	const struct deployment *d = r->deployment;
	size_t count = 0;

	for (size_t i = 0; i < r->survey->count; i++) {
		const struct instance *one = &r->survey->instances[i];
		bool is_spare =
		    r->is_working[i] && deployment_earlier(d, one) == nullptr;

		for (size_t k = 0; k < d->earlier_count; k++)
			is_spare &= !must_return(r, &d->earlier[k]) ||
				    !is_at(one, d->earlier[k].address,
					d->earlier[k].port);
		count += is_spare;
	}
	return (count);
}

/* Returns whether each instance that must return works, or is replaced. A version
 * may choose a new ID and a new port, so any spare instance replaces one. */
static bool
have_all_returned(const struct recovery *r)
{
	struct deployment *d = r->deployment;
	size_t spares = spares_count(r);

	for (size_t i = 0; i < d->earlier_count; i++) {
		const struct earlier *e = &d->earlier[i];
		size_t at = successor_find(r, e);

		if (!must_return(r, e) || is_served(r, e->address, e->port) ||
		    (at != SIZE_MAX && r->is_working[at]))
			continue;
		if (spares > 0) {
			spares--;
			continue;
		}
		if (at != SIZE_MAX)
			return (works(d, r->survey, &r->survey->instances[at]));
		return (FAIL(deployment_news(d), false,
		    "The instance %.*s has not registered again",
		    SLICE_ARGS(e->name)));
	}
	return (true);
}

static bool
has_recovered(const struct recovery *r)
{
	struct deployment *d = r->deployment;
	const struct survey *s = r->survey;
	bool has_any = false;

	/* If any instance fails, its reason replaces this one. */
	buf_printf(deployment_news(d),
	    "No instance of %.*s has registered on this machine",
	    SLICE_ARGS(s->service));
	for (size_t i = 0; i < s->count; i++) {
		r->is_working[i] = is_candidate(d, &s->instances[i]) &&
				   works(d, s, &s->instances[i]);
		has_any |= r->is_working[i];
	}
	for (size_t i = 0; i < s->count; i++)
		if (is_candidate(d, &s->instances[i]) && !r->is_working[i] &&
		    !is_harmless(r, &s->instances[i]) &&
		    (deployment_earlier(d, &s->instances[i]) == nullptr ||
			has_any))
			return (works(d, s, &s->instances[i]));
	return (have_all_returned(r) && has_any);
}

bool
recovery_is_late(const struct deployment *d, struct instant now)
{
	return (!instant_before(
	    now, instant_add(instant_add(d->since, d->plan.fixed_wait),
		     d->plan.timeout)));
}

bool
recovery_is_seen(struct deployment *d, const struct survey *surveys)
{
	struct arena arena = {};
	bool is_well = true;

	for (size_t i = 0; i < d->plan.service_count && is_well; i++)
		is_well = has_recovered(&(struct recovery){ d, &surveys[i],
		    arena_array(&arena, surveys[i].count + 1, sizeof(bool)) });
	arena_deinit(&arena);
	if (is_well)
		(void)deployment_news(d);
	return (is_well);
}

void
recovery_judge(
    struct deployment *d, const struct survey *surveys, struct instant now)
{
	if (instant_before(now, instant_add(d->since, d->plan.fixed_wait)))
		buf_put_text(deployment_news(d), "The fixed wait is not over");
	else if (recovery_is_seen(d, surveys))
		deployment_enter(d, DEPLOY_RETURNING, now);
	else if (recovery_is_late(d, now))
		deployment_end(d, RESULT_CHECKS_FAILED);
}
