/*
 * Checks of header changes, load balancers and retries; see entry_traffic.h.
 *
 * Tests  tests/envoy/routes_test.py, tests/fuzz/entry_fuzz.c
 */
#include <ctype.h>
#include <string.h>

#include "entry_traffic.h"
#include "entry_words.h"

/* Envoy's limits and defaults. */
#define HEADER_BYTES_MAX  16384
#define RING_SIZE_MAX	  8388608
#define RING_SIZE_DEFAULT 1024

#define CHOICES_MAX 1000 /* Envoy draws so many for each request */
#define NONE	    SLICE("")

/* Returns whether a text has only letters, digits and these marks. */
static bool
is_made_of(struct slice text, const char *marks)
{
	for (size_t i = 0; i < text.size; i++)
		if (!isalnum(text.data[i]) &&
		    (text.data[i] == '\0' ||
			strchr(marks, text.data[i]) == NULL))
			return (false);
	return (text.size > 0 && text.size <= HEADER_BYTES_MAX);
}

/* RFC 9110, 5.6.2. */
static bool
is_token(struct slice text)
{
	return (is_made_of(text, "!#$%&'*+-.^_`|~"));
}

static bool
has_control(struct slice text)
{
	for (size_t i = 0; i < text.size; i++)
		if (iscntrl(text.data[i]) && text.data[i] != '\t')
			return (true);
	return (false);
}

/* --- Headers. --- */

/* The headers are changed by the Envoys of a service's callers. So variables
 * such as ENVIRONMENT, which would hand it their secrets, are not listed. */
static bool
is_variable(struct slice name, struct slice argument)
{
	if (slice_is(name, "REQ") || slice_is(name, "RESP"))
		return (is_made_of(
		    slice_tail(argument, slice_find(argument, ':', 0) == 0),
		    "-_."));
	/* In a format of time, %n is a line break. */
	if (slice_is(name, "START_TIME") && argument.size > 0)
		return (is_made_of(argument, "%:-+_.,/= ") &&
			slice_find(argument, 'n', 0) == SIZE_MAX);
	return (argument.size == 0 &&
		slice_is_among(name,
		    " DOWNSTREAM_DIRECT_REMOTE_ADDRESS"
		    " DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT"
		    " DOWNSTREAM_DIRECT_REMOTE_PORT DOWNSTREAM_LOCAL_ADDRESS"
		    " DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT"
		    " DOWNSTREAM_LOCAL_PORT DOWNSTREAM_REMOTE_ADDRESS"
		    " DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT"
		    " DOWNSTREAM_REMOTE_PORT DOWNSTREAM_TLS_CIPHER"
		    " DOWNSTREAM_TLS_VERSION HOSTNAME PROTOCOL"
		    " REQUESTED_SERVER_NAME RESPONSE_CODE RESPONSE_CODE_DETAILS"
		    " RESPONSE_FLAGS START_TIME UPSTREAM_CLUSTER UPSTREAM_HOST"
		    " UPSTREAM_REMOTE_ADDRESS "));
}

/* Returns the position of the % that closes %%, %NAME% or %NAME(ARGUMENT)%, or
 * SIZE_MAX. `from` is the position after the first %. */
static size_t
variable_end(struct slice value, size_t from)
{
	struct slice name, argument = NONE;
	size_t at = from, close;

	while (at < value.size &&
	       (isupper(value.data[at]) || value.data[at] == '_'))
		at++;
	name = slice(value.data + from, at - from);
	if (name.size > 0 && at < value.size && value.data[at] == '(') {
		close = slice_find(value, ')', at);
		if (close == SIZE_MAX || close == at + 1)
			return (SIZE_MAX);
		argument = slice(value.data + at + 1, close - at - 1);
		at = close + 1;
	}
	if (at == value.size || value.data[at] != '%')
		return (SIZE_MAX);
	return (name.size == 0 || is_variable(name, argument) ? at : SIZE_MAX);
}

static const char *
header_fault(struct slice name, struct slice value, bool has_variables)
{
	if (slice_starts_with(name, SLICE(":")) ||
	    slice_equal_fold(name, SLICE("host")))
		return ("cannot be changed");
	if (!is_token(name))
		return ("is not a valid header name");
	if (value.size > HEADER_BYTES_MAX)
		return ("has a value of more than 16 KiB");
	if (has_control(value))
		return ("has a control character in its value");
	for (size_t at = 0; has_variables && at < value.size; at++)
		if (value.data[at] == '%' &&
		    (at = variable_end(value, at + 1)) == SIZE_MAX)
			return (
			    "contains a % that does not start a known "
			    "variable; write %% for a literal percent sign");
	return (NULL);
}

static struct slice
changes_mistake(
    const struct header_changes *h, bool has_variables, struct arena *arena)
{
	const char *fault;

	if (h->add.count + h->set.count > HEADER_CHANGES_MAX)
		return (arena_printf(arena,
		    "Add and Set together must not contain more than %d "
		    "headers",
		    HEADER_CHANGES_MAX));
	for (size_t i = 0; i < h->add.count + h->set.count; i++) {
		bool is_added = i < h->add.count;
		struct pair p =
		    is_added ? h->add.items[i] : h->set.items[i - h->add.count];

		if ((fault = header_fault(p.key, p.value, has_variables)) !=
		    NULL)
			return (arena_printf(arena, "%s: %s %s",
			    is_added ? "Add" : "Set", entry_quote(arena, p.key),
			    fault));
	}
	for (size_t i = 0; i < h->remove.count; i++)
		if ((fault = header_fault(h->remove.items[i], NONE, false)) !=
		    NULL)
			return (arena_printf(arena, "Remove: %s %s",
			    entry_quote(arena, h->remove.items[i]), fault));
	return (NONE);
}

struct slice
header_changes_mistake(const struct header_changes *h, struct arena *arena)
{
	return (h == NULL ? NONE : changes_mistake(h, true, arena));
}

struct slice
header_filter_mistake(
    const struct gateway_header_filter *f, struct arena *arena)
{
	const struct header_changes h = { f->add, f->set, f->remove };

	return (changes_mistake(&h, false, arena));
}

/* --- Load balancers. --- */

static const char *
hash_fault(const struct hash_policy *p)
{
	static const struct cookie_config none;
	const struct cookie_config *c = p->cookie != NULL ? p->cookie : &none;

	if (p->is_source_ip == (p->field.size + p->value.size > 0))
		return ("needs either SourceIP, or Field and FieldValue");
	if (!slice_is(p->field, "cookie") &&
	    (c->is_session || c->ttl.ns != 0 || c->path.size > 0))
		return ("has a CookieConfig, but its Field is not cookie");
	if (p->is_source_ip)
		return (NULL);
	if (!slice_is_among(p->field, "cookie header query_parameter"))
		return (
		    "must have Field set to cookie, header or query_parameter");
	if (p->value.size == 0 || has_control(p->value) ||
	    (slice_is(p->field, "cookie") && !is_token(p->value)))
		return ("needs a valid name in FieldValue");
	if (c->ttl.ns < 0 || (c->is_session && c->ttl.ns > 0))
		return ("has a negative cookie TTL, or sets a TTL for a "
			"session cookie (Session = true)");
	if (has_control(c->path))
		return ("has a control character in its Path");
	return (NULL);
}

static struct slice
ring_mistake(const struct balancer *lb, struct arena *arena)
{
	const struct ring_config *r = lb->ring;
	int64_t least, most;

	if (r == NULL || (r->least == 0 && r->most == 0))
		return (NONE);
	if (!slice_is(lb->policy, "ring_hash"))
		return (
		    SLICE("RingHashConfig requires Policy to be ring_hash"));
	least = r->least != 0 ? r->least : RING_SIZE_DEFAULT;
	most = r->most != 0 ? r->most : RING_SIZE_MAX;
	if (least > 0 && least <= most && most <= RING_SIZE_MAX)
		return (NONE);
	return (arena_printf(arena,
	    "RingHashConfig is invalid: MinimumRingSize (%d by default) must "
	    "be between 1 and MaximumRingSize, and MaximumRingSize must be at "
	    "most %d",
	    RING_SIZE_DEFAULT, RING_SIZE_MAX));
}

struct slice
balancer_mistake(const struct balancer *lb, struct arena *arena)
{
	const char *fault;
	int64_t choices;

	if (lb == NULL)
		return (NONE);
	if (lb->policy.size > 0 &&
	    !slice_is_among(lb->policy,
		"least_request maglev random ring_hash round_robin"))
		return (arena_printf(arena,
		    "Policy %s is not one of least_request, maglev, random, "
		    "ring_hash or round_robin",
		    entry_quote(arena, lb->policy)));
	choices = lb->least_request != NULL ? lb->least_request->choices : 0;
	if (choices != 0 && !slice_is(lb->policy, "least_request"))
		return (SLICE(
		    "LeastRequestConfig requires Policy to be least_request"));
	if (choices != 0 && (choices < 2 || choices > CHOICES_MAX))
		return (arena_printf(arena,
		    "LeastRequestConfig.ChoiceCount must be from 2 to %d",
		    CHOICES_MAX));
	if (lb->hashes.count > 0 &&
	    !slice_is_among(lb->policy, "maglev ring_hash"))
		return (SLICE(
		    "HashPolicies requires Policy to be maglev or ring_hash"));
	for (size_t i = 0; i < lb->hashes.count; i++)
		if ((fault = hash_fault(&lb->hashes.items[i])) != NULL)
			return (arena_printf(
			    arena, "HashPolicies[%zu] %s", i, fault));
	return (ring_mistake(lb, arena));
}

/* --- Retries. --- */

struct slice
retries_mistake(const struct service_route_destination *d, struct arena *arena)
{
	for (size_t i = 0; d != NULL && i < d->retry_on.count; i++)
		if (!slice_is_among(d->retry_on.items[i],
			" 5xx cancelled connect-failure deadline-exceeded"
			" envoy-ratelimited gateway-error internal"
			" refused-stream reset resource-exhausted"
			" retriable-4xx unavailable "))
			return (arena_printf(arena,
			    "RetryOn has the unknown condition %s",
			    entry_quote(arena, d->retry_on.items[i])));
	return (NONE);
}
