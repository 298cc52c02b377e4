/*
 * Validates and converts definitions of services and checks; see definition.h.
 *
 * Tests  tests/healthd/check_test.c
 */
#include <stdio.h>
#include <string.h>

#include "check.h"
#include "common/base/ip.h"
#include "common/base/limits.h"
#include "common/log/log.h"
#include "common/model/definition_types.h"
#include "common/model/mesh/access_logs.h"
#include "common/model/mesh/mesh_fields.h"
#include "common/model/mesh/proxy_mode.h"
#include "common/model/meta.h"
#include "common/model/ports.h"
#include "definition.h"

#define LOG_NAME	    "agent"
#define DNS_LABEL_BYTES_MAX 63

enum family {
	FAMILY_NONE, /* a name, or nothing */
	FAMILY_IPV4,
	FAMILY_IPV6,
};

/* Returns the family of an address. As in Go, an IPv6 address that holds an
 * IPv4 one counts as IPv4. */
static enum family
family_of(struct slice address)
{
	size_t size = ip_unmap(ip_parse(address)).size;

	if (size == 0)
		return (FAMILY_NONE);
	return (size == IP_V4_BYTES ? FAMILY_IPV4 : FAMILY_IPV6);
}

static bool
meta_validate(
    const struct service_definition *s, const char *before, struct buf *why)
{
	struct buf fault = {};
	bool is_valid = meta_check(&s->meta, s->kind, &fault) == ERR_OK;

	if (!is_valid)
		buf_printf(
		    why, "%s: %.*s", before, SLICE_ARGS(buf_slice(&fault)));
	buf_deinit(&fault);
	return (is_valid);
}

static bool
checks_validate(
    const struct service_definition *s, const char *before, struct buf *why)
{
	struct arena arena;
	struct check_types checks;
	const char *fault = NULL;

	arena_init(&arena);
	checks = definition_checks(s, &arena);
	for (size_t i = 0; i < checks.count && fault == NULL; i++)
		fault = check_validate(&checks.items[i]);
	arena_deinit(&arena);
	if (fault != NULL)
		buf_printf(why, "%s: %s", before, fault);
	return (fault == NULL);
}

bool
definition_service_validate(const struct service_definition *s, struct buf *why)
{
	const struct definition_fault *fault = definition_service_fault(s);

	if (fault != NULL)
		return (FAIL(why, false, "%s", fault->text));
	fault = definition_weights_fault(s->weights);
	if (fault != NULL)
		return (FAIL(why, false, "Invalid Weights: %s", fault->text));
	return (meta_validate(s, "Invalid Service Meta", why) &&
		checks_validate(s, "Invalid check", why));
}

bool
definition_sidecar_validate(const struct service_definition *s, struct buf *why)
{
	return (meta_validate(s, "Invalid SidecarService", why) &&
		checks_validate(s, "Invalid check in sidecar_service", why));
}

bool
definition_statuses_validate(
    const struct service_definition *s, struct buf *why)
{
	const struct definition_fault *fault = NULL;
	struct check_types checks;
	struct arena arena;

	arena_init(&arena);
	checks = definition_checks(s, &arena);
	for (size_t i = 0; i < checks.count && fault == NULL; i++)
		fault = definition_status_fault(&checks.items[i]);
	arena_deinit(&arena);
	if (fault != NULL)
		buf_put_text(why, fault->text);
	return (fault == NULL);
}

bool
definition_check_validate(const struct check_definition *d, struct buf *why)
{
	struct check_type type;
	enum check_status status;
	const char *fault;

	if (d->name.size == 0)
		return (FAIL(why, false, "Missing check name"));
	if (d->status.size > 0 && !check_status_parse(d->status, &status))
		return (FAIL(why, false, "Bad check status"));
	definition_to_check_type(d, &type);
	fault = check_validate(&type);
	if (fault != NULL)
		buf_printf(why, "Invalid check: %s", fault);
	return (fault == NULL);
}

struct check_types
definition_checks(const struct service_definition *s, struct arena *arena)
{
	struct check_types list = {
		.items = arena_array(
		    arena, s->checks.count + 1, sizeof(*list.items)),
	};

	if (!check_is_empty(&s->check))
		list.items[list.count++] = s->check;
	for (size_t i = 0; i < s->checks.count; i++)
		list.items[list.count++] = s->checks.items[i];
	return (list);
}

static bool
address_has(const struct node_service *s, const char *name)
{
	for (size_t i = 0; i < s->tagged_addresses.count; i++)
		if (slice_is(s->tagged_addresses.items[i].key, name))
			return (true);
	return (false);
}

static void
address_default(struct node_service *s, const char *name)
{
	if (address_has(s, name))
		return;
	s->tagged_addresses.items[s->tagged_addresses.count++] =
	    (struct service_address_entry){
		    .key = slice_of_text(name),
		    .value = { .address = s->address, .port = s->port },
	    };
}

/* If the service's address is an IP address, it is the default of the tagged
 * addresses lan_ and wan_ of its family. */
static void
addresses_fill(struct node_service *s, struct arena *arena)
{
	enum family family = family_of(s->address);
	size_t count = s->tagged_addresses.count;
	struct service_address_entry *items;

	if (family == FAMILY_NONE)
		return;
	items = arena_array(arena, count + 2, sizeof(*items));
	if (count > 0)
		memcpy(
		    items, s->tagged_addresses.items, count * sizeof(*items));
	s->tagged_addresses.items = items;
	address_default(s, family == FAMILY_IPV4 ? "lan_ipv4" : "lan_ipv6");
	address_default(s, family == FAMILY_IPV4 ? "wan_ipv4" : "wan_ipv6");
}

static void
proxy_fill(const struct connect_proxy_config *from, struct arena *arena,
    struct connect_proxy_config *to)
{
	size_t count = from->upstreams.count;

	*to = *from;
	to->access_logs = access_logs_or_null(from->access_logs);
	to->transparency = transparency_or_null(from->transparency);
	to->mutual_tls_mode = (struct slice){}; /* only entries set it */
	if (count == 0)
		return;
	to->upstreams.items =
	    arena_array(arena, count, sizeof(*to->upstreams.items));
	for (size_t i = 0; i < count; i++) {
		struct upstream *u = &to->upstreams.items[i];

		*u = from->upstreams.items[i];
		if (u->destination_type.size == 0)
			u->destination_type = SLICE("service");
	}
}

void
definition_to_service(const struct service_definition *d, struct arena *arena,
    struct node_service *out)
{
	struct weights *weights = arena_alloc(arena, sizeof(*weights));

	*weights = (struct weights){ .passing = 1, .warning = 1 };
	*out = (struct node_service){
		.kind = d->kind,
		.id = d->id.size > 0 ? d->id : d->name,
		.service = d->name,
		.tags = d->tags,
		.address = d->address,
		.port = ports_main(d->port, &d->newer),
		.newer = d->newer,
		.meta = d->meta,
		.enable_tag_override = d->enable_tag_override,
		.weights = d->weights != NULL ? d->weights : weights,
	};
	/* An empty map becomes nil, as it does in the saved file. */
	if (d->tagged_addresses.count > 0) {
		out->tagged_addresses.items = d->tagged_addresses.items;
		out->tagged_addresses.count = d->tagged_addresses.count;
	}
	if (d->connect != NULL)
		out->connect.native = d->connect->native;
	if (d->proxy != NULL)
		proxy_fill(d->proxy, arena, &out->proxy);
	addresses_fill(out, arena);
}

bool
definition_addresses_validate(const struct node_service *s, struct buf *why)
{
	for (size_t i = 0; i < s->tagged_addresses.count; i++) {
		const struct definition_fault *fault =
		    definition_tagged_fault(&s->tagged_addresses.items[i]);

		if (fault != NULL)
			return (FAIL(why, false, "%s", fault->text));
	}
	return (true);
}

static bool
label_is_clean(struct slice label)
{
	for (size_t i = 0; i < label.size; i++) {
		uint8_t c = label.data[i];

		if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
			(c >= '0' && c <= '9') || c == '-'))
			return (false);
	}
	return (true);
}

static void
label_warn(const char *what, const char *field, struct slice label)
{
	bool is_clean = label_is_clean(label);
	const char *quote = slice_find(label, ' ', 0) == SIZE_MAX ? "" : "\"";
	char message[160];

	if (is_clean && label.size <= DNS_LABEL_BYTES_MAX)
		return;
	snprintf(message, sizeof(message),
	    "Service %s will not be discoverable via DNS due to %s", what,
	    is_clean ? "it being too long. Valid lengths are between 1 and 63 "
		       "bytes."
		     : "invalid characters. Valid characters include all "
		       "alpha-numerics and dashes.");
	log_consul_warn(LOG_NAME, message, "%s=%s%.*s%s", field, quote,
	    SLICE_ARGS(label), quote);
}

void
definition_warn_dns(const struct node_service *s)
{
	label_warn("name", "service", s->service);
	for (size_t i = 0; i < s->tags.count; i++)
		label_warn("tag", "tag", s->tags.items[i]);
}

void
definition_warn_proxy(const struct node_service *s, struct arena *arena)
{
	struct slice_list ignored =
	    mesh_ignored_in_registration(s->kind, &s->proxy, arena);

	for (size_t i = 0; i < ignored.count; i++)
		log_warn(LOG_NAME, MESH_IGNORED_LOG,
		    "service=%.*s warning=%.*s", SLICE_ARGS(s->id),
		    SLICE_ARGS(ignored.items[i]));
}
