/*
 * Makes the fallbacks of a route table that several services share, as those on
 * a port of an ingress gateway do. Each fallback omits the routes of some
 * services, so that the others get their changes although Envoy rejects the
 * whole table.
 *
 * Envoy gets the first fallback that it accepts, so they omit more and more:
 * any one service, then any two services whose routes have regular expressions,
 * then all of those. Regular expressions are suspected because we cannot check
 * them exactly as Envoy does.
 *
 * Tests  tests/httpd/forms_test.c, tests/envoy/rejects_test.py
 */
#include "parts.h"

#define FORMS_BYTES_MAX (4 << 20) /* of each of the first two stages */
#define SUSPECTS_MAX	8	  /* with more, no pairs are tried */

/* The routes of one service. */
struct host {
	struct tree *routes;
	struct tree *first; /* to put back */
};

struct hosts {
	struct host *items;
	size_t count;
};

static bool
has_pattern(const struct tree *t)
{
	for (const struct tree *c = t->first; c != NULL; c = c->next)
		if (slice_is(c->key, "regex") || has_pattern(c))
			return (true);
	return (false);
}

static struct hosts
hosts_find(struct build *b, struct tree *table, bool needs_pattern)
{
	const struct tree *list = tree_member(table, SLICE("virtual_hosts"));
	struct hosts found = { 0 };
	size_t count = 0;

	for (const struct tree *h = list->first; h != NULL; h = h->next)
		count++;
	found.items = arena_array(&b->trees, count, sizeof(*found.items));
	for (struct tree *h = list->first; h != NULL; h = h->next) {
		struct tree *routes = tree_member(h, SLICE("routes"));

		routes->kind = JSON_ARRAY;
		if (!needs_pattern || has_pattern(routes))
			found.items[found.count++] =
			    (struct host){ routes, routes->first };
	}
	return (found);
}

static void
offer_without(struct build *b, const struct tree *table, struct hosts hosts)
{
	EACH(it, hosts)
		it->routes->first = NULL;
	build_offer(b, XDS_ROUTES, table);
	EACH(it, hosts)
		it->routes->first = it->first;
}

static void
pairs_offer(struct build *b, const struct tree *table, struct hosts suspects)
{
	size_t most = b->forms.size + FORMS_BYTES_MAX;

	for (size_t i = 0; i < suspects.count; i++)
		for (size_t j = i + 1;
		     j < suspects.count && b->forms.size < most; j++) {
			struct host pair[] = { suspects.items[i],
				suspects.items[j] };

			offer_without(b, table, (struct hosts){ pair, 2 });
		}
}

void
route_table_offer(struct build *b, struct tree *table)
{
	struct hosts all, suspects;

	if ((b->input->rejected_types & 1U << XDS_ROUTES) == 0 ||
	    (all = hosts_find(b, table, false)).count < 2)
		return;
	EACH(it, all)
		if (b->forms.size < FORMS_BYTES_MAX)
			offer_without(b, table, (struct hosts){ it, 1 });
	suspects = hosts_find(b, table, true);
	if (suspects.count <= SUSPECTS_MAX)
		pairs_offer(b, table, suspects);
	offer_without(b, table, suspects);
}
