/* Walks the keys of the configuration, and joins each with its text, its
 * default and its fate in a reload; see pages.h. */
#include <stdio.h>
#include <string.h>

#include "common/codec/type_shape.h"
#include "common/config/config_compared.h"
#include "common/config/config_defaults.h"
#include "common/config/config_rows.h"
#include "common/config/config_secrets.h"
#include "common/config/config_tree.h"
#include "config_docs.h"
#include "pages.h"

struct doc {
	const char *path;
	const char *text;
};

/* clang-format off */
#define KEY(kind, type, member, path, initial, range, reload, daemons, text) { path, text },
static const struct doc key_docs[] = { CONFIG_EVERY_KEY(KEY) { NULL, NULL } };
#define X(path, text) { path, text },
static const struct doc service_docs[] = { CONFIG_SERVICE_DOCS(X) { NULL, NULL } };
#define FIELD_DOC(F, kind, member, name, key, limit, flags, text) { key, text },
static const struct doc check_docs[] = { CONFIG_CHECK_DOCS(X) CHECK_FIELDS(FIELD_DOC, _, ) { NULL, NULL } };
#undef X
/* clang-format on */

static const char *
doc_find(const struct doc *docs, const char *path)
{
	for (; docs->path != NULL; docs++) {
		if (strcmp(docs->path, path) == 0)
			return (docs->text);
	}
	mistake(
	    "config_rows.h and config_docs.h have no row with this path", path);
}

const char *
key_kind_name(enum kind kind)
{
	switch (kind) {
	case KIND_BOOL:
	case KIND_ANY: /* one whose absence counts */
		return ("boolean");
	case KIND_U64:
	case KIND_INT:
	case KIND_FLOAT:
		return ("number");
	case KIND_DURATION:
		return ("duration");
	case KIND_STR:
		return ("text");
	case KIND_STRS:
		return ("list of texts");
	case KIND_MAP_STR:
		return ("map of texts");
	case KIND_MAP_STRS:
		return ("map of lists of texts");
	case KIND_MAP:
		return ("map of stanzas");
	case KIND_MAP_ANY:
		return ("map");
	case KIND_LIST:
		return ("list of stanzas");
	default:
		return ("stanza");
	}
}

struct walk {
	const struct doc *docs;
	struct json *defaults, *dev_defaults; /* NULL for services and checks */
	key_fn *print;
	const char *prefix;
};

/* Returns the default as a text, which is empty if there is none. */
static struct slice
default_find(const struct json *defaults, const char *path)
{
	const struct json *value =
	    defaults != NULL ? config_tree_find(defaults, path) : NULL;

	if (value == NULL || value->kind == JSON_ARRAY ||
	    value->kind == JSON_OBJECT)
		return (SLICE(""));
	if (value->kind == JSON_BOOL)
		return (value->boolean ? SLICE("true") : SLICE("false"));
	return (value->text);
}

/* Whether a stanza is documented key by key, and not as a whole. */
static bool
is_open(const struct slot *slot, const char *path)
{
	return ((slot->field->kind == KIND_STRUCT ||
		    slot->field->kind == KIND_PTR) &&
		slot->type != &config_check_type &&
		slot->type != &config_check_type_type &&
		(slot->type != &config_service_type) &&
		strcmp(path, "check") != 0);
}

static void
type_walk(const struct walk *w, const struct type *type, const char *above)
{
	const struct shape *shape = type_shape(type);
	char path[128];

	for (size_t i = 0; i < shape->count; i++) {
		const struct slot *slot = &shape->wire[i];
		struct key key = { .path = path };

		snprintf(path, sizeof(path), "%s%.*s", above,
		    SLICE_ARGS(field_name(slot->field)));
		if (is_open(slot, path)) {
			strncat(path, ".", sizeof(path) - strlen(path) - 1);
			type_walk(w, slot->type, path);
			continue;
		}
		key.kind = key_kind_name(slot->field->kind);
		key.secret = SECRET_KIND_OF(slot->field->flags);
		key.text = doc_find(w->docs, path);
		key.initial = default_find(w->defaults, path);
		key.dev_initial = default_find(w->dev_defaults, path);
		key.doc = w->docs == key_docs ? config_doc_find(path) : NULL;
		w->print(&key, w->prefix);
	}
}

void
keys_each(enum key_set set, key_fn *print, const char *prefix)
{
	struct walk w = { .print = print, .prefix = prefix };
	struct arena arena;

	arena_init(&arena);
	if (set == KEYS_SERVICE) {
		w.docs = service_docs;
		type_walk(&w, &config_service_type, "");
	} else if (set == KEYS_CHECK) {
		w.docs = check_docs;
		type_walk(&w, &config_check_type, "");
	} else {
		w.docs = key_docs;
		w.defaults = config_defaults(&arena);
		w.dev_defaults = config_dev_defaults(&arena);
		type_walk(&w, &config_keys_type, "");
	}
	arena_deinit(&arena);
}

void
key_fate_print(const struct config_doc *doc)
{
	if (config_compared_mark(doc) == CONFIG_COMPARED)
		puts("Servers log a warning if their values differ.");
	else if (config_compared_mark(doc) == CONFIG_ENFORCED)
		puts("Servers log a warning if their values differ.\n"
		     "If one has the less secure value for an hour, its status "
		     "reports a fault.");
	if (doc->fate == CONFIG_APPLIED) {
		puts("Applied on reload.");
		return;
	}
	/* See is_reloadable_list() in common/config/config_changes.c. */
	if (slice_is_among(
		slice_of_text(doc->path), "retry_join retry_join_wan")) {
		puts("Only a change of a provider needs a restart of gossipd.");
		return;
	}
	for (enum daemon_id id = 0; id < DAEMON_COUNT; id++) {
		if (doc->daemons == 1U << id) {
			printf("Needs a restart of %s.\n", daemon_name(id));
			return;
		}
	}
	puts("Needs a restart of the whole agent.");
}
