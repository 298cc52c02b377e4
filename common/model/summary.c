/*
 * Summaries of services; see summary.h.
 *
 * Tests  tests/system/http/large_test.py, tests/compat/catalog.py
 */
#include <stdlib.h>

#include "common/hash/hash.h"
#include "local_types.h"
#include "summary.h"

/* A tag is looked for among so many earlier ones, which usually finds it.
 * Duplicates that remain are removed after sorting. */
#define TAGS_SEARCHED 8

struct named {
	struct idmap_node node; /* node.id is the hash of the name */
	struct service_summary summary;
};

void
summaries_init(struct summaries *all, struct arena *arena)
{
	all->arena = arena;
	all->seed = hash_seed();
	idmap_init(&all->by_name);
}

/* Returns the summary of this name, which is made if there is none. A name
 * whose hash is taken gets the next free id. */
static struct service_summary *
summary_of(struct summaries *all, struct slice name)
{
	uint64_t id = hash_bytes(all->seed, name);
	struct named *named;

	for (; (named = idmap_get(&all->by_name, id)) != NULL; id++)
		if (slice_equal(named->summary.name, name))
			return (&named->summary);
	named = arena_alloc(all->arena, sizeof(*named));
	named->node.id = id;
	named->summary.name = name;
	idmap_put(&all->by_name, &named->node);
	return (&named->summary);
}

/* Append a text, unless it is among the first `searched`. The array doubles
 * when it is full: at 0, 1, 2, 4 ... */
static void
texts_add(struct arena *arena, struct slice_list *list, struct slice text,
    size_t searched)
{
	struct slice *more;

	for (size_t i = 0; i < list->count && i < searched; i++)
		if (slice_equal(list->items[i], text))
			return;
	if ((list->count & (list->count - 1)) == 0) {
		more = arena_array(arena, 2 * list->count + 1, sizeof(*more));
		for (size_t i = 0; i < list->count; i++)
			more[i] = list->items[i];
		list->items = more;
	}
	list->items[list->count++] = text;
}

static struct slice
external_source(const struct node_service *service)
{
	for (size_t i = 0; i < service->meta.count; i++)
		if (slice_is(service->meta.items[i].key, "external-source"))
			return (service->meta.items[i].value);
	return (SLICE(""));
}

void
summaries_add(struct summaries *all, const struct check_service_node *row)
{
	const struct node_service *service = row->service;
	struct service_summary *sum = summary_of(all, service->service);
	struct slice source = external_source(service);
	struct arena *arena = all->arena;

	sum->kind = service->kind;
	sum->instance_count++;
	texts_add(arena, &sum->nodes, row->node->node, 0);
	if (slice_is(service->kind, "connect-proxy"))
		texts_add(arena, &sum->proxy_for,
		    service->proxy.destination_service_name, SIZE_MAX);
	for (size_t i = 0; i < service->tags.count; i++)
		texts_add(
		    arena, &sum->tags, service->tags.items[i], TAGS_SEARCHED);
	if (source.size > 0)
		texts_add(arena, &sum->external_sources, source, SIZE_MAX);
	for (size_t i = 0; i < row->checks.count; i++) {
		struct slice status = row->checks.items[i].status;

		sum->passing += slice_is(status, "passing");
		sum->warning += slice_is(status, "warning");
		sum->critical += slice_is(status, "critical");
	}
}

void
summaries_link(
    struct summaries *all, struct slice service, struct slice_list addresses)
{
	struct service_summary *sum = summary_of(all, service);

	for (size_t i = 0; i < addresses.count; i++)
		texts_add(all->arena, &sum->gateway.addresses,
		    addresses.items[i], SIZE_MAX);
}

static int
summary_compare(const void *left, const void *right)
{
	const struct service_summary *a = left, *b = right;

	return (slice_compare(a->name, b->name));
}

void
summaries_end(struct summaries *all, struct service_summaries *reply)
{
	size_t count = all->by_name.count;
	struct service_summary *sums =
	    arena_array(all->arena, count + 1, sizeof(*sums));

	for (size_t i = 0; i < count; i++) {
		const struct named *named = idmap_any(&all->by_name);

		idmap_take(&all->by_name, named->node.id);
		sums[i] = named->summary;
		slices_sort(sums[i].nodes.items, sums[i].nodes.count);
		slices_sort_unique(sums[i].tags.items, &sums[i].tags.count);
	}
	idmap_deinit(&all->by_name);
	qsort(sums, count, sizeof(*sums), summary_compare);
	reply->summaries.items = sums;
	reply->summaries.count = count;
}
