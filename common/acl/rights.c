/*
 * Compiles rules and answers questions; see rights.h.
 *
 * The rules of a resource are sorted by name, and each points to the longest
 * prefix rule that covers it. Every prefix of a name also covers the last rule
 * that is sorted before the name, so a binary search and a few steps up find
 * the rule that decides.
 *
 * The catalog takes "DB" for "db", so a rule that restricts one must restrict
 * the other. Such resources have a second tree, in which case is ignored.
 */
#include <assert.h>
#include <ctype.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "common/model/shared_node.h"
#include "rights.h"

/* The winners among the rules with one resource, name and kind. */
struct node {
	const struct rights_rule *policy;
	const struct rights_rule *intentions;
	const struct node *parent;
};

struct tree {
	const struct node *nodes; /* lent by the rights */
	size_t count;
	const struct node *root; /* covers all names; may be NULL */
	enum access least;	 /* that a node grants */
	bool ignores_case;
};

struct rights {
	atomic_size_t references;
	enum rights_default fallback;
	struct tree trees[RESOURCE_COUNT];
	struct tree folded[RESOURCE_COUNT]; /* empty where case matters */
	struct node *folded_nodes;	    /* owned */
	struct node *nodes;		    /* owned */
	struct rights_rule *rules;	    /* owned */
	size_t rule_count;
	struct rights_source *sources; /* owned */
	struct buf names;	       /* of rules and sources */
};

static struct rights defaults[] = {
	[RIGHTS_DENY] = { .fallback = RIGHTS_DENY },
	[RIGHTS_ALLOW] = { .fallback = RIGHTS_ALLOW },
	[RIGHTS_MANAGE] = { .fallback = RIGHTS_MANAGE },
};

/* --- Questions. --- */

static const struct rights_rule *
node_rule(const struct node *node, enum resource resource)
{
	return (
	    resource == RESOURCE_INTENTION ? node->intentions : node->policy);
}

/* Returns the highest access that a node allows, or ACCESS_NONE. */
static enum access
node_grant(const struct node *node, enum resource resource)
{
	const struct rule *rule = &node_rule(node, resource)->rule;
	enum access access = rule->access;

	if (resource == RESOURCE_INTENTION && rule->intentions != ACCESS_NONE)
		access = rule->intentions;
	else if (resource == RESOURCE_INTENTION && access == ACCESS_WRITE)
		access = ACCESS_READ;
	return (access == ACCESS_DENY ? ACCESS_NONE : access);
}

static bool
suffices(enum access grant, enum access asked)
{
	return (asked != ACCESS_NONE &&
		grant >= (asked == ACCESS_WRITE_PREFIX ? ACCESS_WRITE : asked));
}

static int
folded_compare(struct slice a, struct slice b)
{
	for (size_t i = 0; i < a.size && i < b.size; i++) {
		int order = tolower(a.data[i]) - tolower(b.data[i]);

		if (order != 0)
			return (order);
	}
	return ((a.size > b.size) - (a.size < b.size));
}

static int
name_compare(const struct tree *tree, struct slice a, struct slice b)
{
	return (
	    tree->ignores_case ? folded_compare(a, b) : slice_compare(a, b));
}

/* Climb from `node` to the first prefix rule that covers the name. */
static const struct node *
covering(const struct tree *tree, const struct node *node, struct slice name)
{
	for (; node != NULL; node = node->parent) {
		const struct rule *rule = &node->policy->rule;

		if (rule->is_prefix && rule->name.size <= name.size &&
		    name_compare(tree, rule->name,
			slice_head(name, rule->name.size)) == 0)
			break;
	}
	return (node);
}

/* Returns the number of nodes that are sorted before an exact rule for `name`.
 */
static size_t
place_of(const struct tree *tree, struct slice name)
{
	size_t low = 0, high = tree->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		const struct rule *rule = &tree->nodes[middle].policy->rule;
		int order = name_compare(tree, rule->name, name);

		if (order < 0 || (order == 0 && rule->is_prefix))
			low = middle + 1;
		else
			high = middle;
	}
	return (low);
}

static const struct node *
find_one(const struct tree *tree, struct slice name)
{
	size_t at = place_of(tree, name);

	if (at < tree->count &&
	    name_compare(tree, tree->nodes[at].policy->rule.name, name) == 0)
		return (&tree->nodes[at]);
	return (at > 0 ? covering(tree, &tree->nodes[at - 1], name) : NULL);
}

/* Returns a node that forbids the access to some name with this prefix, or else
 * the node that covers them all. */
static const struct node *
find_lacking(const struct tree *tree, enum resource resource,
    struct slice prefix, enum access access)
{
	size_t at = place_of(tree, prefix);

	for (size_t i = at; i < tree->count; i++) {
		const struct node *node = &tree->nodes[i];

		if (!slice_starts_with(node->policy->rule.name, prefix))
			break;
		if (!suffices(node_grant(node, resource), access))
			return (node);
	}
	return (at > 0 ? covering(tree, &tree->nodes[at - 1], prefix) : NULL);
}

/* Returns a node that allows reading some name, or else the root. */
static const struct node *
find_readable(const struct tree *tree, enum resource resource)
{
	for (size_t i = 0; i < tree->count; i++) {
		if (node_grant(&tree->nodes[i], resource) != ACCESS_NONE)
			return (&tree->nodes[i]);
	}
	return (tree->root);
}

/* Returns a rank among the nodes that match one name; the highest wins. */
static size_t
closeness(const struct node *node)
{
	if (node == NULL)
		return (0);
	return (node->policy->rule.is_prefix ? node->policy->rule.name.size + 1
					     : SIZE_MAX);
}

/* A rule in another case decides if it matches more closely and grants less. */
static const struct node *
find_named(
    const struct rights *rights, enum resource resource, struct slice name)
{
	const struct node *node = find_one(&rights->trees[resource], name);
	const struct tree *folded = &rights->folded[resource];
	const struct node *other;
	enum access grant =
	    rights->fallback == RIGHTS_DENY ? ACCESS_NONE : ACCESS_WRITE;

	if (node != NULL)
		grant = node_grant(node, resource);
	if (grant <= folded->least)
		return (node);
	other = find_one(folded, name);
	if (other != NULL && closeness(other) > closeness(node) &&
	    node_grant(other, resource) < grant)
		return (other);
	return (node);
}

/* The rules for the common node of shared services cover the nodes of machines,
 * unless a rule is about those names. */
static const struct node *
find_of_machine(
    const struct rights *rights, enum resource resource, struct slice name)
{
	const struct node *node = find_named(rights, resource, name);

	if (closeness(node) > SHARED_NODE_PREFIX.size)
		return (node);
	return (find_named(rights, resource, SHARED_NODE));
}

static const struct tree *
tree_of(const struct rights *rights, enum resource resource)
{
	assert(resource < RESOURCE_COUNT);
	if ((resource == RESOURCE_MESH || resource == RESOURCE_PEERING) &&
	    rights->trees[resource].count == 0)
		resource = RESOURCE_OPERATOR;
	return (&rights->trees[resource]);
}

/* Returns the node that decides, or NULL if the default does. */
static const struct node *
find(const struct rights *rights, enum resource resource, struct slice name,
    enum access access)
{
	const struct tree *tree = tree_of(rights, resource);

	if (!resource_has_names(resource))
		return (tree->root);
	if (access == ACCESS_WRITE_PREFIX)
		return (find_lacking(tree, resource, name, access));
	if ((resource == RESOURCE_NODE || resource == RESOURCE_SESSION) &&
	    shared_node_is_of_machine(name))
		return (find_of_machine(rights, resource, name));
	if (resource != RESOURCE_INTENTION || !slice_is(name, "*"))
		return (find_named(rights, resource, name));
	if (access == ACCESS_READ)
		return (find_readable(tree, resource));
	return (find_lacking(tree, resource, SLICE(""), ACCESS_WRITE));
}

static bool
default_allows(const struct rights *rights, enum resource resource)
{
	if (resource == RESOURCE_ACL)
		return (rights->fallback == RIGHTS_MANAGE);
	return (rights->fallback != RIGHTS_DENY);
}

bool
rights_allow(const struct rights *rights, enum resource resource,
    struct slice name, enum access access)
{
	const struct node *node = find(rights, resource, name, access);

	if (node == NULL)
		return (default_allows(rights, resource));
	return (suffices(node_grant(node, resource), access));
}

bool
rights_allow_prefix(const struct rights *rights, enum resource resource,
    struct slice prefix, enum access access)
{
	const struct node *node =
	    find_lacking(tree_of(rights, resource), resource, prefix, access);

	return (node == NULL ? default_allows(rights, resource)
			     : suffices(node_grant(node, resource), access));
}

bool
rights_agree_on_keys(
    const struct rights *rights, struct slice prefix, enum access access)
{
	const struct tree *tree = tree_of(rights, RESOURCE_KEY);
	size_t at = place_of(tree, prefix);
	const struct node *node =
	    at > 0 ? covering(tree, &tree->nodes[at - 1], prefix) : NULL;
	bool is_allowed =
	    node == NULL ? default_allows(rights, RESOURCE_KEY)
			 : suffices(node_grant(node, RESOURCE_KEY), access);

	for (; at < tree->count; at++) {
		node = &tree->nodes[at];
		if (!slice_starts_with(node->policy->rule.name, prefix))
			break;
		if (suffices(node_grant(node, RESOURCE_KEY), access) !=
		    is_allowed)
			return (false);
	}
	return (true);
}

bool
rights_allow_all(
    const struct rights *rights, enum resource resource, enum access access)
{
	const struct tree *tree = tree_of(rights, resource);

	if (tree->count > 0 && !suffices(tree->least, access))
		return (false);
	return (tree->root != NULL || default_allows(rights, resource));
}

const struct rights_rule *
rights_explain(const struct rights *rights, enum resource resource,
    struct slice name, enum access access)
{
	const struct node *node = find(rights, resource, name, access);

	return (node == NULL ? NULL : node_rule(node, resource));
}

void
rights_source_print(struct buf *out, const struct rights_source *source)
{
	static const char *const words[] = {
		[RIGHTS_POLICY] = "policy",
		[RIGHTS_LEGACY] = "legacy rules",
		[RIGHTS_SERVICE_IDENTITY] = "service identity",
		[RIGHTS_NODE_IDENTITY] = "node identity",
		[RIGHTS_LISTED] = "rules",
		[RIGHTS_TEMPLATED] = "templated policy",
	};

	buf_put_text(out, words[source->origin]);
	if (source->name.size > 0) {
		buf_put_u8(out, ' ');
		buf_put_quoted(out, source->name);
	}
	if (source->role.size > 0) {
		buf_put_text(out, " of role ");
		buf_put_quoted(out, source->role);
	}
}

const struct rights_rule *
rights_rule_at(const struct rights *rights, size_t index)
{
	return (index < rights->rule_count ? &rights->rules[index] : NULL);
}

enum rights_default
rights_default_of(const struct rights *rights)
{
	return (rights->fallback);
}

/* --- Compiling. --- */

static struct rules
identity_rules(const struct rights_source *source, struct arena *arena)
{
	struct rule *rules = arena_array(arena, 4, sizeof(*rules));
	struct slice name = source->name, all = SLICE(""), proxy;

	rules[0] = (struct rule){ RESOURCE_SERVICE, true, all, ACCESS_READ };
	if (source->origin == RIGHTS_NODE_IDENTITY) {
		rules[1] =
		    (struct rule){ RESOURCE_NODE, false, name, ACCESS_WRITE };
		return ((struct rules){ rules, 2 });
	}
	proxy = arena_printf(arena, "%.*s-sidecar-proxy", SLICE_ARGS(name));
	rules[1] = (struct rule){ RESOURCE_NODE, true, all, ACCESS_READ };
	rules[2] = (struct rule){ RESOURCE_SERVICE, false, name, ACCESS_WRITE };
	rules[3] =
	    (struct rule){ RESOURCE_SERVICE, false, proxy, ACCESS_WRITE };
	return ((struct rules){ rules, 4 });
}

/* Fill in source->rules, whatever their origin. */
static enum err
source_read(struct rights_source *source, struct arena *arena, struct buf *why)
{
	switch (source->origin) {
	case RIGHTS_POLICY:
	case RIGHTS_TEMPLATED:
		return (rules_parse(
		    source->text, RULES_CURRENT, arena, &source->rules, why));
	case RIGHTS_LEGACY:
		return (rules_parse(
		    source->text, RULES_LEGACY, arena, &source->rules, why));
	case RIGHTS_SERVICE_IDENTITY:
	case RIGHTS_NODE_IDENTITY:
		source->rules = identity_rules(source, arena);
		break;
	case RIGHTS_LISTED:
		break;
	}
	return (ERR_OK);
}

static bool
is_ruled(
    const struct rights_source *sources, size_t count, enum resource resource)
{
	for (size_t i = 0; i < count; i++)
		for (size_t at = 0; at < sources[i].rules.count; at++)
			if (sources[i].rules.items[at].resource == resource)
				return (true);
	return (false);
}

/* The text of global-management is fixed by Consul 1.8.7, so it gets mesh and
 * peering through operator. Another policy's rule must not take these away. */
static void
management_complete(struct rights_source *management,
    const struct rights_source *sources, size_t count, struct arena *arena)
{
	struct rules *rules = &management->rules;
	struct rule *more = arena_array(arena, rules->count + 2, sizeof(*more));

	for (size_t i = 0; i < rules->count; i++)
		more[i] = rules->items[i];
	rules->items = more;
	for (enum resource r = RESOURCE_MESH; r <= RESOURCE_PEERING; r++)
		if (is_ruled(sources, count, r))
			more[rules->count++] =
			    (struct rule){ r, false, SLICE(""), ACCESS_WRITE };
}

/* Order by resource and name, a prefix before the exact name. */
static int
subject_compare(const struct rule *a, const struct rule *b)
{
	int order = (int)a->resource - (int)b->resource;

	if (order == 0)
		order = slice_compare(a->name, b->name);
	return (order != 0 ? order : b->is_prefix - a->is_prefix);
}

/* Among rules with one subject, put the winner first. */
static int
rule_compare(const void *left, const void *right)
{
	const struct rights_rule *a = left, *b = right;
	int order = subject_compare(&a->rule, &b->rule);

	if (order == 0)
		order = (int)b->rule.access - (int)a->rule.access;
	if (order == 0)
		order = (int)b->rule.intentions - (int)a->rule.intentions;
	return (order != 0 ? order : (int)(a->source - b->source));
}

static struct slice
name_keep(struct rights *rights, struct slice name)
{
	struct buf *names = &rights->names;

	if (name.size == 0)
		return (SLICE(""));
	assert(name.size <= names->capacity - names->size);
	buf_put_slice(names, name);
	return (slice_tail(buf_slice(names), names->size - name.size));
}

/* Move the rules out of the sources, and copy all names. Returns the number of
 * rules. */
static size_t
rules_gather(struct rights *rights, size_t source_count)
{
	struct rights_source *source, *end = rights->sources + source_count;
	struct rights_rule *next;
	size_t count = 0, size = 0;

	for (source = rights->sources; source < end; source++) {
		count += source->rules.count;
		size += source->name.size + source->role.size;
		for (size_t i = 0; i < source->rules.count; i++)
			size += source->rules.items[i].name.size;
	}
	buf_reserve(&rights->names, size);
	next = rights->rules = xcalloc(count, sizeof(*next));
	for (source = rights->sources; source < end; source++) {
		for (size_t i = 0; i < source->rules.count; i++, next++) {
			*next = (struct rights_rule){ source->rules.items[i],
				source };
			next->rule.name = name_keep(rights, next->rule.name);
		}
		*source = (struct rights_source){ source->origin,
			name_keep(rights, source->name),
			name_keep(rights, source->role) };
	}
	return (count);
}

/* Append the node that follows the tree's last one in memory. */
static void
tree_append(struct tree *tree, enum resource resource, struct node *node)
{
	const struct rule *rule = &node->policy->rule;
	enum access grant = node_grant(node, resource);

	if (tree->count++ == 0) {
		tree->nodes = node;
		tree->least = grant;
	} else {
		node->parent = covering(tree, node - 1, rule->name);
	}
	if (grant < tree->least)
		tree->least = grant;
	if (rule->name.size == 0 &&
	    (rule->is_prefix || !resource_has_names(resource)))
		tree->root = node;
}

static const struct rights_rule *
winner_keep(struct rights *rights, size_t index)
{
	assert(rights->rule_count <= index);
	rights->rules[rights->rule_count] = rights->rules[index];
	return (&rights->rules[rights->rule_count++]);
}

/* Sort the gathered rules, drop those that lose, and link the rest. */
static void
trees_build(struct rights *rights, size_t count)
{
	const struct rights_rule *rules = rights->rules;
	struct node *node = rights->nodes = xcalloc(count, sizeof(*node));

	qsort(rights->rules, count, sizeof(*rules), rule_compare);
	for (size_t i = 0; i < count; node++) {
		enum resource resource = rules[i].rule.resource;
		size_t first = i, best = i;

		assert(resource < RESOURCE_INTENTION);
		while (++i < count && subject_compare(&rules[first].rule,
					  &rules[i].rule) == 0) {
			if (rules[i].rule.intentions >
			    rules[best].rule.intentions)
				best = i;
		}
		node->policy = node->intentions = winner_keep(rights, first);
		if (best != first)
			node->intentions = winner_keep(rights, best);
		tree_append(&rights->trees[resource], resource, node);
		if (resource == RESOURCE_SERVICE)
			tree_append(&rights->trees[RESOURCE_INTENTION],
			    RESOURCE_INTENTION, node);
	}
}

static int
folded_node_compare(const void *left, const void *right)
{
	const struct rule *a = &((const struct node *)left)->policy->rule;
	const struct rule *b = &((const struct node *)right)->policy->rule;
	int order = folded_compare(a->name, b->name);

	return (order != 0 ? order : b->is_prefix - a->is_prefix);
}

/* Build the folded tree of a resource in `nodes`. Of rules that differ only in
 * case, it has the one that grants least. */
static void
tree_fold(struct rights *rights, enum resource resource, struct node *nodes)
{
	const struct tree *from = &rights->trees[resource];
	struct tree *to = &rights->folded[resource];

	to->ignores_case = true;
	for (size_t i = 0; i < from->count; i++)
		nodes[i] = from->nodes[i];
	qsort(nodes, from->count, sizeof(*nodes), folded_node_compare);
	for (size_t i = 0; i < from->count;) {
		struct node least = nodes[i];

		while (++i < from->count &&
		       folded_node_compare(&least, &nodes[i]) == 0) {
			if (node_grant(&nodes[i], resource) <
			    node_grant(&least, resource))
				least = nodes[i];
		}
		least.parent = NULL;
		nodes[to->count] = least;
		tree_append(to, resource, &nodes[to->count]);
	}
}

static void
trees_fold(struct rights *rights)
{
	static const enum resource caseless[] = { RESOURCE_NODE,
		RESOURCE_SERVICE, RESOURCE_SESSION, RESOURCE_QUERY,
		RESOURCE_INTENTION };
	const size_t kinds = COUNT_OF(caseless);
	struct node *next;
	size_t count = 0;

	for (size_t i = 0; i < kinds; i++)
		count += rights->trees[caseless[i]].count;
	next = rights->folded_nodes = xcalloc(count, sizeof(*next));
	for (size_t i = 0; i < kinds; i++) {
		tree_fold(rights, caseless[i], next);
		next += rights->folded[caseless[i]].count;
	}
}

enum err
rights_new(const struct rights_source *sources, size_t count,
    enum rights_default fallback, struct rights **out, struct buf *why)
{
	struct rights *rights = xcalloc(1, sizeof(*rights));
	struct arena arena = {};
	enum err err = ERR_OK;

	atomic_init(&rights->references, 1);
	rights->fallback = fallback;
	rights->sources = xcalloc(count, sizeof(*sources));
	for (size_t i = 0; i < count && err == ERR_OK; i++) {
		rights->sources[i] = sources[i];
		err = source_read(&rights->sources[i], &arena, why);
	}
	for (size_t i = 0; i < count && err == ERR_OK; i++)
		if (sources[i].is_management)
			management_complete(&rights->sources[i],
			    rights->sources, count, &arena);
	if (err == ERR_OK) {
		trees_build(rights, rules_gather(rights, count));
		trees_fold(rights);
		*out = rights;
	} else {
		rights_release(rights);
	}
	arena_deinit(&arena);
	return (err);
}

struct rights *
rights_of_default(enum rights_default fallback)
{
	return (&defaults[fallback]);
}

static bool
is_counted(const struct rights *rights)
{
	return (rights != NULL && rights != &defaults[rights->fallback]);
}

struct rights *
rights_hold(struct rights *rights)
{
	if (is_counted(rights))
		atomic_fetch_add(&rights->references, 1);
	return (rights);
}

void
rights_release(struct rights *rights)
{
	if (!is_counted(rights) || atomic_fetch_sub(&rights->references, 1) > 1)
		return;
	buf_deinit(&rights->names);
	free(rights->sources);
	free(rights->rules);
	free(rights->nodes);
	free(rights->folded_nodes);
	free(rights);
}
