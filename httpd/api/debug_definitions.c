/* Prints the services, checks and watches that configuration files define, for
 * DebugConfig; see debug_config.h. */
#include "common/codec/json.h"
#include "common/codec/secret.h"
#include "debug_config.h"

/* Returns the definition with Consul's defaults filled in. */
static struct service_definition
service_whole(const struct service_definition *s, struct arena *arena)
{
	static struct weights weights = { .passing = 1, .warning = 1 };
	struct service_definition whole = *s;

	if (whole.weights == NULL)
		whole.weights = &weights;
	whole.checks.items =
	    arena_array(arena, s->checks.count, sizeof(*s->checks.items));
	for (size_t i = 0; i < s->checks.count; i++) {
		whole.checks.items[i] = s->checks.items[i];
		if (whole.checks.items[i].output_max_size == 0)
			whole.checks.items[i].output_max_size =
			    CHECK_OUTPUT_BYTES_MAX;
	}
	return (whole);
}

void
debug_services_put(const struct config *c, struct buf *out)
{
	struct arena arena;

	arena_init(&arena);
	buf_put_u8(out, '[');
	for (size_t i = 0; i < c->service_count; i++) {
		struct service_definition whole =
		    service_whole(&c->services[i], &arena);

		if (i > 0)
			buf_put_u8(out, ',');
		json_from_type_hidden(&service_definition_type, &whole, out);
	}
	buf_put_u8(out, ']');
	arena_deinit(&arena);
}

void
debug_checks_put(const struct config *c, struct buf *out)
{
	buf_put_u8(out, '[');
	for (size_t i = 0; i < c->check_count; i++) {
		struct check_definition whole = c->checks[i];

		if (whole.output_max_size == 0)
			whole.output_max_size = CHECK_OUTPUT_BYTES_MAX;
		if (i > 0)
			buf_put_u8(out, ',');
		json_from_type_hidden(&check_definition_type, &whole, out);
	}
	buf_put_u8(out, ']');
}

void
debug_blanks_put(size_t count, struct buf *out)
{
	buf_put_u8(out, '[');
	for (size_t i = 0; i < count; i++)
		buf_put_text(out, i == 0 ? "{}" : ",{}");
	buf_put_u8(out, ']');
}

void
debug_ca_config_put(const struct config *c, struct buf *out)
{
	const struct pair_list *map = &c->keys.connect.ca_config;

	buf_put_u8(out, '{');
	for (size_t i = 0; i < map->count; i++) {
		if (i > 0)
			buf_put_u8(out, ',');
		json_put_text(out, map->items[i].key);
		buf_put_u8(out, ':');
		if (secret_is_named(map->items[i].key))
			json_put_text(out, SLICE(SECRET_HIDDEN));
		else
			json_put_any(out, map->items[i].value);
	}
	buf_put_u8(out, '}');
}
