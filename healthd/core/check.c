/* Definitions, thresholds and texts of checks; see check.h. */
#include <assert.h>
#include <limits.h>

#include "check.h"
#include "common/codec/msgpack.h"
#include "common/model/definition_rules.h"

/* clang-format off */
#define X(id, name, ...) [CHECK_##id] = name,
static const char *const kind_texts[] = {
	[CHECK_MAINTENANCE] = "maintenance",
	[CHECK_TTL] = "ttl",
	[CHECK_DOCKER] = "docker",
	[CHECK_SCRIPT] = "script",
	[CHECK_ALIAS] = "alias",
	CHECK_PROBES(X)
};
#undef X
/* clang-format on */

static const char *const status_texts[] = {
	[CHECK_PASSING] = "passing",
	[CHECK_WARNING] = "warning",
	[CHECK_CRITICAL] = "critical",
};

const char *
check_kind_text(enum check_kind kind)
{
	return (kind_texts[kind]);
}

bool
check_is_probe(enum check_kind kind)
{
	return (kind != CHECK_MAINTENANCE && kind != CHECK_TTL &&
		kind != CHECK_ALIAS);
}

const char *
check_status_text(enum check_status status)
{
	return (status_texts[status]);
}

bool
check_status_parse(struct slice text, enum check_status *out)
{
	for (size_t i = 0; i < COUNT_OF(status_texts); i++) {
		if (slice_is(text, status_texts[i])) {
			*out = (enum check_status)i;
			return (true);
		}
	}
	return (false);
}

static bool
is_script(const struct check_type *t)
{
	return (t->script_args.count > 0);
}

static bool
is_alias(const struct check_type *t)
{
	return (t->alias_node.size > 0 || t->alias_service.size > 0);
}

/* Finds the row of CHECK_PROBES with the lowest rank whose field is set.
 * Returns false if the check sets none of these fields. */
static bool
probe_find(const struct check_type *t, enum check_kind *out)
{
	int best = INT_MAX;

#define X(id, name, field, rank, ...)           \
	if (t->field.size > 0 && rank < best) { \
		best = rank;                    \
		*out = CHECK_##id;              \
	}
	CHECK_PROBES(X)
#undef X
	return (best != INT_MAX);
}

enum check_kind
check_kind_of(const struct check_type *t)
{
	enum check_kind kind = CHECK_ALIAS;

	if (t->ttl.ns > 0)
		return (CHECK_TTL);
	if (probe_find(t, &kind))
		return (kind);
	if (is_script(t) && t->docker_container_id.size > 0)
		return (CHECK_DOCKER);
	if (is_script(t))
		return (CHECK_SCRIPT);
	return (CHECK_ALIAS);
}

bool
check_may_use_tls(const struct check_type *check)
{
	enum check_kind kind = check_kind_of(check);

#define X(id, name, field, rank, probe, shown, tls) \
	if (kind == CHECK_##id)                     \
		return (tls);
	CHECK_PROBES(X)
#undef X
	return (false);
}

/* Returns whether a field of the kind ANY is unset, null or a boolean. */
static bool
is_boolean(const void *field)
{
	const struct slice *encoded = field;
	struct reader rd = reader(*encoded);

	return (encoded->size == 0 || unpack_peek(&rd) == TOKEN_BOOL ||
		unpack_peek(&rd) == TOKEN_NIL);
}

/* The decoder takes any value for a field of the kind ANY, so this checks that
 * each is a boolean. Returns the text for the first that is not, or NULL. */
static const char *
booleans_validate(const struct check_type *t)
{
#define X(F, kind, member, name, ...)                           \
	if (KIND_##kind == KIND_ANY && !is_boolean(&t->member)) \
		return (name " must be true or false");
	CHECK_FIELDS(X, _, )
#undef X
	return (NULL);
}

bool
check_is_empty(const struct check_type *t)
{
	static const struct check_type none;

	return (type_equal(&check_type_type, t, &none));
}

const char *
check_validate(const struct check_type *t)
{
	const struct definition_fault *fault = definition_check_fault(t);
	enum check_kind kind;
	bool is_timed = is_script(t) || probe_find(t, &kind);

	if (fault != NULL)
		return (fault->text);
	/* Whatever has passed these tests can run as the kind that it is. */
	assert(check_is_probe(check_kind_of(t)) == is_timed);
	assert((check_kind_of(t) == CHECK_ALIAS) == is_alias(t));
	return (booleans_validate(t));
}

struct duration
check_interval(const struct check_type *t)
{
	return (t->interval.ns < CHECK_INTERVAL_MIN.ns ? CHECK_INTERVAL_MIN
						       : t->interval);
}

/* Callers add graces to the timeout, and those sums must not overflow. */
struct duration
check_timeout(const struct check_type *t)
{
	const struct duration century = SECONDS(INT64_C(100) * 365 * 24 * 3600);

	if (t->timeout.ns > century.ns)
		return (century);
	if (t->timeout.ns > 0)
		return (t->timeout);
	return (is_script(t) ? CHECK_SCRIPT_TIMEOUT : CHECK_TIMEOUT);
}

struct duration
check_deregister_after(const struct check_type *t)
{
	struct duration after = t->deregister_critical_service_after;

	if (after.ns <= 0)
		return (NANOSECONDS(0));
	return (
	    after.ns < CHECK_DEREGISTER_MIN.ns ? CHECK_DEREGISTER_MIN : after);
}

size_t
check_output_max(const struct check_type *t, size_t agent_max)
{
	size_t own = t->output_max_size > 0 ? (size_t)t->output_max_size : 0;

	return (own > 0 && own < agent_max ? own : agent_max);
}

void
check_counts_init(struct check_counts *c, const struct check_type *t)
{
	c->success_threshold = t->success_before_passing;
	c->failure_threshold = t->failures_before_critical;
	c->successes = c->success_threshold;
	c->failures = c->failure_threshold;
}

bool
check_counts_add(struct check_counts *c, enum check_status status)
{
	if (status == CHECK_CRITICAL) {
		c->failures += c->failures < INT64_MAX;
		c->successes = 0;
		return (c->failures >= c->failure_threshold);
	}
	c->successes += c->successes < INT64_MAX;
	c->failures = 0;
	return (c->successes >= c->success_threshold);
}

bool
check_counts_warn(const struct check_counts *c, const struct check_type *t)
{
	return (t->failures_before_warning > 0 &&
		c->failures >= t->failures_before_warning);
}

void
check_cut_note(struct slice note, size_t max, struct buf *out)
{
	if (note.size <= max) {
		buf_put_slice(out, note);
		return;
	}
	buf_put_slice(out, slice_head(note, max));
	buf_printf(out, " ... (captured %zu of %zu bytes)", max, note.size);
}

void
check_expired_text(struct slice last_output, struct buf *out)
{
	buf_put_text(out, "TTL expired");
	if (last_output.size == 0)
		return;
	buf_put_text(out, " (last output before timeout follows): ");
	buf_put_slice(out, last_output);
}
