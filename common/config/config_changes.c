/* What a reload changes; see config_changes.h. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/wiring.h"
#include "common/base/xmalloc.h"
#include "common/codec/type_shape.h"
#include "cloud_line.h"
#include "common/model/local_types.h"
#include "config_changes.h"
#include "config_rows.h"

#define CHANGES_MAX   512 /* more than there are keys */
#define WARNINGS_MAX  20  /* in one report */
#define LAUNCHER_NAME "proconsul"

/* These are the words of the column `daemons` in config_rows.h. */
#define IN(id)	 (1U << DAEMON_##id)
#define ALL	 ((1U << DAEMON_COUNT) - 1)
#define LAUNCHER CONFIG_LAUNCHER
#define COMPARED 0
#define ENFORCED 0

#define KEY(kind, type, member, path, initial, range, reload, daemons, text) \
	{ path, CONFIG_##reload, (daemons) & ~SECRET_KIND_BITS },
static const struct config_doc docs[] = { CONFIG_EVERY_KEY(KEY) };

#define DOC_COUNT COUNT_OF(docs)

static_assert(
    DOC_COUNT + WARNINGS_MAX < CHANGES_MAX, "every key may change at once");

/* Compares the ends of two paths first. In a reload each daemon looks up every
 * key several times, and many keys begin alike. */
const struct config_doc *
config_doc_find(const char *path)
{
	size_t size = strlen(path);

	if (size == 0 || size >= sizeof(docs[0].path))
		return (NULL);
	for (size_t i = 0; i < DOC_COUNT; i++) {
		if (memcmp(docs[i].path + size - 1, path + size - 1, 2) == 0 &&
		    strcmp(docs[i].path, path) == 0)
			return (&docs[i]);
	}
	return (NULL);
}

const struct config_doc *
config_doc_at(size_t index)
{
	return (index < DOC_COUNT ? &docs[index] : NULL);
}

/* --- Every leaf of the tree of keys. --- */

struct walk {
	void (*visit)(struct walk *, const struct config_doc *,
	    const struct slot *, const void *now, void *next);
	struct arena *arena;
	struct reload_changes *changes;
	bool has_shared_change;
	struct buf *names;   /* lent; of keys */
	struct buf *digests; /* lent; see config_launcher_keys() */
	struct slice earlier;
};

static bool
is_stanza(const struct slot *slot)
{
	return (slot->field->kind == KIND_STRUCT &&
		slot->type != &config_check_type &&
		slot->type != &config_service_type);
}

static void
walk(struct walk *w, const struct type *type, struct slice above,
    const void *now, void *next)
{
	const struct shape *shape = type_shape(type);
	char path[sizeof(((struct config_doc *)NULL)->path)];
	const struct config_doc *doc;
	size_t i;
	int size;

	for (i = 0; i < shape->count; i++) {
		const struct slot *slot = &shape->wire[i];

		size = snprintf(path, sizeof(path), "%.*s%s%.*s",
		    SLICE_ARGS(above), above.size > 0 ? "." : "",
		    SLICE_ARGS(field_name(slot->field)));
		assert(size > 0 && (size_t)size < sizeof(path));
		if (is_stanza(slot)) {
			walk(w, slot->type, slice(path, (size_t)size),
			    (const char *)now + slot->offset,
			    (char *)next + slot->offset);
			continue;
		}
		doc = config_doc_find(path);
		assert(doc != NULL);
		w->visit(w, doc, slot, now, next);
	}
}

/* --- Changes. --- */

/* Returns the next element that names a provider, or an empty text. */
static struct slice
provider_next(const struct slice_list *list, size_t *index)
{
	while (*index < list->count)
		if (cloud_line_is(list->items[(*index)++]))
			return (list->items[*index - 1]);
	return (SLICE(""));
}

static bool
is_list_to_join(const struct config_doc *doc)
{
	return (strcmp(doc->path, "retry_join") == 0 ||
		strcmp(doc->path, "retry_join_wan") == 0);
}

/* Returns whether this is a list to join whose providers stay. gossipd reloads
 * its other elements, but the look-ups in a cloud are set up at the start. */
static bool
is_reloadable_list(const struct config_doc *doc, const struct slot *slot,
    const void *now, const void *next)
{
	const void *before = (const char *)now + slot->offset;
	const void *after = (const char *)next + slot->offset;
	struct slice provider;
	size_t i = 0, j = 0;

	if (!is_list_to_join(doc))
		return (false);
	do {
		provider = provider_next(before, &i);
		if (!slice_equal(provider, provider_next(after, &j)))
			return (false);
	} while (provider.size > 0);
	return (true);
}

static struct slice_list
daemons_of(unsigned daemons, struct arena *arena)
{
	struct slice_list list = {};
	unsigned i;

	list.items = arena_array(arena, DAEMON_COUNT + 1, sizeof(*list.items));
	for (i = 0; i < DAEMON_COUNT; i++) {
		if (daemons & (1U << i))
			list.items[list.count++] =
			    slice_of_text(daemon_name((enum daemon_id)i));
	}
	if (daemons & CONFIG_LAUNCHER)
		list.items[list.count++] = SLICE(LAUNCHER_NAME);
	return (list);
}

static struct reload_change *
row_add(struct reload_changes *list, struct arena *arena)
{
	if (list->items == NULL)
		list->items =
		    arena_array(arena, CHANGES_MAX, sizeof(*list->items));
	assert(list->count < CHANGES_MAX);
	return (&list->items[list->count++]);
}

static struct reload_change *
change_add(struct walk *w, const struct config_doc *doc, enum config_fate fate)
{
	static const char *const statuses[] = {
		[CONFIG_APPLIED] = "applied",
		[CONFIG_RESTART] = "needs a restart",
		[CONFIG_NOTHING] = "has no effect",
	};
	struct reload_change *change = row_add(w->changes, w->arena);
	unsigned daemons = doc->daemons;

	/* While such a change waits, no daemon that restarts takes any other.
	 */
	if (w->has_shared_change && __builtin_popcount(daemons) == 1)
		daemons |= CONFIG_LAUNCHER;
	change->key = slice_of_text(doc->path);
	change->status = slice_of_text(statuses[fate]);
	if (fate == CONFIG_RESTART)
		change->daemons = daemons_of(daemons, w->arena);
	return (change);
}

static void
change_visit(struct walk *w, const struct config_doc *doc,
    const struct slot *slot, const void *now, void *next)
{
	if (slot->type == &config_service_type ||
	    slot->type == &config_check_type ||
	    strcmp(doc->path, "watches") == 0)
		return; /* things_diff() counts its changes */
	if (!slot_equal(slot, now, next))
		change_add(w, doc,
		    is_reloadable_list(doc, slot, now, next) ? CONFIG_APPLIED
							     : doc->fate);
}

/* --- Numbers of changed services, checks and watches. --- */

struct thing {
	struct slice id;
	const void *object;
};

struct things {
	const struct type *type;
	struct thing *items; /* owned; sorted by id */
	size_t count;
};

static int
things_compare(const void *a, const void *b)
{
	const struct thing *left = a, *right = b;

	return (slice_compare(left->id, right->id));
}

static struct things
services_of(const struct config *c)
{
	struct things all = { &config_service_type, NULL, c->service_count };
	size_t i;

	all.items = xcalloc(all.count + 1, sizeof(*all.items));
	for (i = 0; i < all.count; i++) {
		const struct service_definition *s = &c->services[i];

		all.items[i] =
		    (struct thing){ s->id.size > 0 ? s->id : s->name, s };
	}
	qsort(all.items, all.count, sizeof(*all.items), things_compare);
	return (all);
}

static struct things
checks_of(const struct config *c)
{
	struct things all = { &config_check_type, NULL, c->check_count };
	size_t i;

	all.items = xcalloc(all.count + 1, sizeof(*all.items));
	for (i = 0; i < all.count; i++) {
		const struct check_definition *k = &c->checks[i];

		all.items[i] =
		    (struct thing){ k->id.size > 0 ? k->id : k->name, k };
	}
	qsort(all.items, all.count, sizeof(*all.items), things_compare);
	return (all);
}

/* A watch has no name, so its whole content is its id. */
static struct things
watches_of(const struct config *c, struct arena *arena)
{
	struct things all = { &any_map_keys_type, NULL, c->keys.watches.count };
	struct buf bytes = {};
	size_t i;

	all.items = xcalloc(all.count + 1, sizeof(*all.items));
	for (i = 0; i < all.count; i++) {
		buf_reset(&bytes);
		type_encode_any(all.type, &c->keys.watches.items[i], &bytes);
		all.items[i].id = arena_copy(arena, buf_slice(&bytes));
		all.items[i].object = &c->keys.watches.items[i];
	}
	buf_deinit(&bytes);
	qsort(all.items, all.count, sizeof(*all.items), things_compare);
	return (all);
}

/* Adds a change if the two sorted lists differ, and frees both. */
static void
things_diff(
    struct walk *w, const char *key, struct things now, struct things next)
{
	struct reload_change counts = {}, *change;
	size_t i = 0, j = 0;
	int order;

	while (i < now.count || j < next.count) {
		order = i == now.count ? 1
			: j == next.count
			    ? -1
			    : things_compare(&now.items[i], &next.items[j]);
		if (order < 0)
			counts.removed++;
		else if (order > 0)
			counts.added++;
		else if (!type_equal_any(now.type, now.items[i].object,
			     next.items[j].object))
			counts.changed++;
		i += order <= 0;
		j += order >= 0;
	}
	free(now.items);
	free(next.items);
	if (counts.added + counts.removed + counts.changed == 0)
		return;
	change = change_add(w, config_doc_find(key), CONFIG_APPLIED);
	change->added = counts.added;
	change->removed = counts.removed;
	change->changed = counts.changed;
}

void
config_changes(const struct config *now, struct config *next)
{
	struct walk w = { change_visit, &next->arena, &next->changes,
		config_needs_whole_restart(now, next) };

	next->changes = (struct reload_changes){};
	walk(&w, &config_keys_type, slice(NULL, 0), &now->keys, &next->keys);
	things_diff(&w, "services", services_of(now), services_of(next));
	things_diff(&w, "checks", checks_of(now), checks_of(next));
	things_diff(
	    &w, "watches", watches_of(now, w.arena), watches_of(next, w.arena));
}

bool
config_change_needs_agent(const struct reload_change *change)
{
	return (change->daemons.count > 1 ||
		(change->daemons.count == 1 &&
		    slice_is(change->daemons.items[0], LAUNCHER_NAME)));
}

void
config_change_put(const struct reload_change *change, struct buf *out)
{
	bool is_word = slice_find(change->status, ' ', 0) == SIZE_MAX;
	const char *quote = is_word ? "" : "\"";

	buf_printf(out, "key=%.*s status=%s%.*s%s", SLICE_ARGS(change->key),
	    quote, SLICE_ARGS(change->status), quote);
	if (config_change_needs_agent(change))
		buf_put_text(out, " daemons=\"the whole agent\"");
	else if (change->daemons.count == 1)
		buf_printf(
		    out, " daemons=%.*s", SLICE_ARGS(change->daemons.items[0]));
	if (change->added + change->removed + change->changed > 0)
		buf_printf(out, " added=%llu removed=%llu changed=%llu",
		    (unsigned long long)change->added,
		    (unsigned long long)change->removed,
		    (unsigned long long)change->changed);
}

/* --- Keys that need a restart keep their values. --- */

static void
shared_visit(struct walk *w, const struct config_doc *doc,
    const struct slot *slot, const void *now, void *next)
{
	if (doc->fate == CONFIG_RESTART &&
	    __builtin_popcount(doc->daemons & ~CONFIG_LAUNCHER) > 1 &&
	    !slot_equal(slot, now, next))
		w->has_shared_change = true;
}

bool
config_needs_whole_restart(const struct config *now, struct config *next)
{
	struct walk w = { .visit = shared_visit };

	walk(&w, &config_keys_type, slice(NULL, 0), &now->keys, &next->keys);
	return (w.has_shared_change);
}

/* Returns whether the key has one value for the life of the process. */
static bool
is_fixed(const struct config_doc *doc)
{
	return (doc->fate == CONFIG_RESTART && !is_list_to_join(doc));
}

static void
pin_visit(struct walk *w, const struct config_doc *doc, const struct slot *slot,
    const void *now, void *next)
{
	if (is_fixed(doc))
		memcpy((char *)next + slot->offset,
		    (const char *)now + slot->offset, slot_size(slot));
	else if (is_list_to_join(doc) &&
		 !is_reloadable_list(doc, slot, now, next))
		slot_copy(slot, now, w->arena, next);
}

/* These members of struct config are derived from keys that need a restart. */
/* clang-format off */
#define DERIVED(TEXT, ADDRESSES, PAIRS, VALUE) \
	TEXT(data_dir) \
	TEXT(datacenter) \
	TEXT(primary_datacenter) \
	TEXT(node_name) \
	TEXT(node_id) \
	TEXT(domain) \
	TEXT(alt_domain) \
	TEXT(ui_content_path) \
	TEXT(bind_address) \
	TEXT(advertise_address) \
	TEXT(advertise_wan_address) \
	TEXT(serf_lan_address) \
	TEXT(serf_wan_address) \
	ADDRESSES(client_addresses) \
	ADDRESSES(http_addresses) \
	ADDRESSES(https_addresses) \
	ADDRESSES(dns_addresses) \
	ADDRESSES(grpc_addresses) \
	ADDRESSES(grpc_tls_addresses) \
	PAIRS(tagged_addresses) \
	VALUE(version) \
	VALUE(is_today) \
	VALUE(is_server) \
	VALUE(is_dev) \
	VALUE(is_bootstrap) \
	VALUE(has_bootstrap) \
	VALUE(has_ui) \
	VALUE(bootstrap_expect) \
	VALUE(http_port) \
	VALUE(https_port) \
	VALUE(grpc_port) \
	VALUE(grpc_tls_port) \
	VALUE(dns_port) \
	VALUE(serf_lan_port) \
	VALUE(serf_wan_port) \
	VALUE(server_port) \
	VALUE(log_json) \
	VALUE(leave_on_terminate) \
	VALUE(skip_leave_on_interrupt)
/* clang-format on */

void
config_pin(const struct config *now, struct config *next)
{
	struct walk w = { pin_visit, &next->arena, NULL };

	walk(&w, &config_keys_type, slice(NULL, 0), &now->keys, &next->keys);
#define PIN(member) next->member = now->member;
	DERIVED(PIN, PIN, PIN, PIN)
#undef PIN
}

static void
move_visit(struct walk *w, const struct config_doc *doc,
    const struct slot *slot, const void *now, void *next)
{
	if (is_fixed(doc))
		slot_copy(slot, now, w->arena, next);
}

static void
text_move(const char **text, struct arena *arena)
{
	*text = arena_text(arena, slice_of_text(*text));
}

static void
addresses_move(struct config_addresses *all, struct arena *arena)
{
	const char **texts = arena_array(arena, all->count, sizeof(*texts));

	for (size_t i = 0; i < all->count; i++)
		texts[i] = arena_text(arena, slice_of_text(all->text[i]));
	all->text = texts;
}

static void
pairs_move(struct pair_list *all, struct arena *arena)
{
	struct pair *items = arena_array(arena, all->count, sizeof(*items));

	for (size_t i = 0; i < all->count; i++) {
		items[i].key = arena_copy(arena, all->items[i].key);
		items[i].value = arena_copy(arena, all->items[i].value);
	}
	all->items = items;
}

void
config_move_pinned(struct config *config, struct arena *arena)
{
	struct config_keys *before = xmalloc(sizeof(*before));
	struct walk w = { move_visit, arena, NULL };

	/* slot_copy() cannot copy a list onto itself. */
	*before = config->keys;
	walk(&w, &config_keys_type, slice(NULL, 0), before, &config->keys);
	free(before);
#define MOVE_TEXT(member)      text_move(&config->member, arena);
#define MOVE_ADDRESSES(member) addresses_move(&config->member, arena);
#define MOVE_PAIRS(member)     pairs_move(&config->member, arena);
#define SKIP(member)
	DERIVED(MOVE_TEXT, MOVE_ADDRESSES, MOVE_PAIRS, SKIP)
#undef MOVE_TEXT
#undef MOVE_ADDRESSES
#undef MOVE_PAIRS
#undef SKIP
}

void
config_follow(const struct config *now, struct config *next)
{
	config_changes(now, next);
	config_pin(now, next);
}

/* --- Warnings. --- */

struct slice_list
config_warnings_copy(const struct config *config, struct arena *arena)
{
	struct slice_list all = { .count = config->warning_count };

	all.items = arena_array(arena, all.count + 1, sizeof(*all.items));
	for (size_t i = 0; i < all.count; i++)
		all.items[i] =
		    arena_copy(arena, slice_of_text(config->warnings[i]));
	return (all);
}

static bool
is_known(struct slice_list known, const char *warning)
{
	for (size_t i = 0; i < known.count; i++)
		if (slice_is(known.items[i], warning))
			return (true);
	return (false);
}

void
config_warnings_report(struct config *config, struct slice_list known)
{
	size_t count = 0;

	for (size_t i = 0; i < config->warning_count; i++) {
		struct reload_change *row;

		if (is_known(known, config->warnings[i]))
			continue;
		if (count++ == WARNINGS_MAX)
			return;
		row = row_add(&config->changes, &config->arena);
		row->key = SLICE(CONFIG_WARNING_KEY);
		row->status = slice_of_text(config->warnings[i]);
	}
}

/* --- Keys of the launcher alone. --- */

static bool
is_of_launcher(const struct config_doc *doc)
{
	return (doc->fate == CONFIG_RESTART && doc->daemons == CONFIG_LAUNCHER);
}

static void
launcher_visit(struct walk *w, const struct config_doc *doc,
    const struct slot *slot, const void *now, void *)
{
	const void *member = (const char *)now + slot->offset;
	struct slice value = slot->field->kind == KIND_STR
				 ? *(const struct slice *)member
				 : slice(member, slot_size(slot));
	struct buf line = {};
	struct slice earlier = w->earlier;

	if (!is_of_launcher(doc))
		return;
	assert(kind_rows[slot->field->kind].form == FORM_ONE);
	buf_printf(&line, "%s=%" PRIx64 "\n", doc->path, slice_hash(value));
	buf_put_slice(w->digests, buf_slice(&line));
	if (earlier.size > 0 &&
	    memmem(earlier.data, earlier.size, line.data, line.size) == NULL)
		buf_printf(w->names, "%s%s", w->names->size > 0 ? ", " : "",
		    doc->path);
	buf_deinit(&line);
}

void
config_launcher_keys(struct config *config, struct slice earlier,
    struct buf *digests, struct buf *changed)
{
	struct walk w = { .visit = launcher_visit,
		.names = changed,
		.digests = digests,
		.earlier = earlier };

	walk(&w, &config_keys_type, slice(NULL, 0), &config->keys,
	    &config->keys);
}
