/*
 * Any bytes as a query template, its regular expression and a name: rendering
 * twice gives the same result or the same error.
 *
 * Input  the service, NUL, the regular expression, NUL, the name
 *
 * Decoder  catalogd/core/catalog/hil*.c catalogd/core/catalog/query_template.c
 */
#include <assert.h>
#include <math.h>

#include "catalogd/core/catalog/hil.h"
#include "catalogd/core/catalog/query_template.h"
#include "common/base/decimal.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static struct slice
part_take(struct slice *rest)
{
	size_t end = slice_find(*rest, '\0', 0);
	struct slice part = *rest;

	if (end == SIZE_MAX) {
		*rest = SLICE("");
		return (part);
	}
	*rest = slice_tail(*rest, end + 1);
	return (slice_head(part, end));
}

/* A template gives the same text in every field of a query. */
static void
fields_check(struct prepared_query q, struct slice name, struct slice expected,
    struct arena *arena)
{
	struct slice text = q.service.service;
	struct query_failover_target target = { .datacenter = text };
	struct pair meta = { SLICE("key"), text };
	struct prepared_query out;
	struct buf why = {};

	q.template.remove_empty_tags = true;
	q.service = (struct service_query){ .tags = { &text, 1 },
		.node_meta = { &meta, 1 },
		.failover.targets = { &target, 1 } };
	assert(query_template_render(&q, name, SLICE("s"), arena, &out, &why) ==
	       ERR_OK);
	assert(out.service.tags.count == (expected.size > 0));
	assert(slice_equal(out.service.node_meta.items[0].value, expected));
	assert(slice_equal(
	    out.service.failover.targets.items[0].datacenter, expected));
	buf_deinit(&why);
}

/* A number keeps its value when it is printed and read again. */
static void
number_check(struct slice text)
{
	struct buf printed = {};
	double number, again;

	if (go_parse_float(text, &number) != NULL)
		return;
	decimal_put_g(&printed, number);
	assert(go_parse_float(buf_slice(&printed), &again) == NULL);
	assert(isnan(number) ? isnan(again) : again == number);
	buf_deinit(&printed);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice rest = slice(data, size), name;
	struct prepared_query q = { .name = SLICE("a-") }, once, again;
	struct buf why = {}, why_again = {};
	struct arena arena;
	enum err err;

	if (size > 4096)
		return (0);
	arena_init(&arena);
	q.service.service = part_take(&rest);
	q.template.type = SLICE(TEMPLATE_NAME_PREFIX_MATCH);
	q.template.regexp = part_take(&rest);
	name = part_take(&rest);
	err = query_template_render(&q, name, SLICE("s"), &arena, &once, &why);
	assert(query_template_render(
		   &q, name, SLICE("s"), &arena, &again, &why_again) == err);
	if (err == ERR_OK)
		assert(
		    slice_equal(once.service.service, again.service.service));
	else
		assert(slice_equal(buf_slice(&why), buf_slice(&why_again)));
	if (err != ERR_OK)
		assert(why.size > 0);
	else
		fields_check(q, name, once.service.service, &arena);
	number_check(name);
	buf_deinit(&why);
	buf_deinit(&why_again);
	arena_deinit(&arena);
	return (0);
}
