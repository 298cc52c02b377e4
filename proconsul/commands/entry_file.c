/* Reads the file of a configuration entry; see entry_file.h. */
#include "common/config/config_lines.h"
#include "common/config/hcl.h"
#include "common/config/hcl_node.h"
#include "common/model/mesh/entry.h"
#include "common/model/mesh/entry_words.h"
#include "entry_file.h"
#include "proconsul/lib/command.h"
#include "proconsul/lib/files.h"
#include "proconsul/lib/say.h"

#define ONE_EACH "Put each entry into a file of its own"

/* The values that the top level of a file gives to Kind, or to Name. */
struct values {
	const char *key;
	size_t count;
	struct slice first, other;     /* `other` is the last that differs */
	size_t first_line, other_line; /* other_line is 0 if none differs */
};

struct identity {
	struct values kind, name;
};

static void
value_note(struct values *v, struct slice key, struct slice value, size_t line)
{
	if (!slice_equal_fold(key, slice_of_text(v->key)))
		return;
	if (v->count++ == 0) {
		v->first = value;
		v->first_line = line;
	} else if (!slice_equal_fold(value, v->first)) {
		v->other = value;
		v->other_line = line;
	}
}

static void
member_note(
    struct identity *id, struct slice key, struct slice value, size_t line)
{
	value_note(&id->kind, key, value, line);
	value_note(&id->name, key, value, line);
}

/* The tree of HCL has only the last value of a key, so this reads the items. */
static void
hcl_identify(struct slice text, struct arena *arena, struct identity *id)
{
	char why[JSON_WHY_MAX];
	struct hcl_item *item;

	if (hcl_items_parse(&text, arena, &item, NULL, why) != ERR_OK)
		return;
	for (; item != NULL; item = item->next) {
		const struct hcl_token *token = &item->value->token;
		struct slice value = token->text;

		if (item->value->kind != HCL_LITERAL)
			continue;
		if ((token->kind != HCL_STRING && token->kind != HCL_HEREDOC) ||
		    hcl_text_value(token, arena, &value) == ERR_OK)
			member_note(
			    id, item->keys[0], value, item->at.editor_line);
	}
}

static void
json_identify(struct slice text, struct json *tree, struct identity *id)
{
	config_lines_of_json(text, tree);
	for (const struct json *m = tree->first; m != NULL; m = m->next)
		if (m->kind == JSON_STRING)
			member_note(id, m->key, m->text, m->line);
}

static const char *
conflict_text(struct run *run, const struct values *v)
{
	return (run_printf(run, "%s is %s on line %zu and %s on line %zu",
	    v->key, entry_quote(&run->arena, v->first), v->first_line,
	    entry_quote(&run->arena, v->other), v->other_line));
}

static bool
is_conflict(const struct hcl_drop *drop, const struct values *v)
{
	return (v->other_line > 0 && drop->cause == HCL_DROP_REPLACED &&
		drop->line == v->first_line &&
		slice_equal_fold(drop->key, slice_of_text(v->key)));
}

/* Warns of the dropped keys, except those that conflict_warn() reports. */
static void
drops_warn(struct run *run, const char *file, const struct hcl_drops *drops,
    const struct identity *id)
{
	struct hcl_drops others = { 0 };

	for (size_t i = 0; i < drops->count; i++)
		if (!is_conflict(&drops->items[i], &id->kind) &&
		    !is_conflict(&drops->items[i], &id->name))
			hcl_drops_add(&others, drops->items[i]);
	user_drops_warn(file, &others, &run->arena);
}

/* This is no error, since the later value may be meant to override. */
static void
conflict_warn(struct run *run, const char *file, const struct values *v,
    const struct config_entry *entry, enum entry_use use)
{
	if (v->other_line > 0)
		say_error("Warning: %s: %s. The whole file counts as one "
			  "entry, so only %s/%s is %s. " ONE_EACH,
		    user_file_name(file), conflict_text(run, v),
		    say_text(&run->arena, entry->kind),
		    say_text(&run->arena, entry->name),
		    use == ENTRY_TO_WRITE ? "written" : "deleted");
}

const struct json *
entry_file_parse(struct run *run, const char *file, const char *text,
    enum entry_use use, struct config_entry *entry)
{
	struct identity id = { .kind.key = "Kind", .name.key = "Name" };
	struct slice source = slice_of_text(text);
	struct hcl_drops drops = { 0 };
	struct buf reason = { 0 };
	struct json *tree;

	if (user_tree_parse(file, text, &run->arena, &tree, &drops, &reason) !=
	    ERR_OK)
		return (FAIL(&run->why, NULL, ENTRY_UNDECODABLE ": %s",
		    run_keep(run, &reason)));
	if (hcl_is_json(source))
		json_identify(source, tree, &id);
	else
		hcl_identify(source, &run->arena, &id);
	/* Consul merges the entries, which gives the last one the routes or
	 * the allowed callers of the others. */
	if (use == ENTRY_TO_WRITE && id.kind.count > 1 &&
	    id.name.other_line > 0)
		return (FAIL(&run->why, NULL,
		    "%s holds more than one entry: %s. " ONE_EACH,
		    user_file_name(file), conflict_text(run, &id.name)));
	drops_warn(run, file, &drops, &id);
	if (entry_from_json(tree, &run->arena, entry, &run->why) != ERR_OK)
		return (NULL);
	conflict_warn(run, file, &id.kind, entry, use);
	conflict_warn(run, file, &id.name, entry, use);
	return (tree);
}
