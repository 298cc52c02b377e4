/* Finds what common/acl/rules.c skips in a policy; see rules_warn.h. */
#include "rules_warn.h"

#include "common/acl/rules.h"
#include "common/config/hcl_node.h"
#include "proconsul/lib/files.h"
#include "proconsul/lib/say.h"

#define PREFIX_SUFFIX SLICE("_prefix")

static void
item_warn(const struct hcl_item *item, const char *reason)
{
	struct buf place = { 0 };

	if (item->at.line > 0) /* JSON has no positions */
		buf_printf(&place, " line %zu:", item->at.line);
	for (size_t i = 0; i < item->key_count; i++) {
		buf_put_u8(&place, ' ');
		buf_put_quoted(&place, item->keys[i]);
	}
	say_error("Warning:%s %s", buf_text(&place), reason);
	buf_deinit(&place);
}

static void
repetition_warn(const struct hcl_item *item)
{
	const struct hcl_item *later = item->next;

	while (
	    later != NULL && !slice_equal_fold(later->keys[0], item->keys[0]))
		later = later->next;
	if (later != NULL)
		item_warn(item, "has no effect: a later value replaces it");
}

/* Check a rule like `operator = "read"`. */
static void
word_warn(const struct hcl_item *item, struct arena *arena)
{
	const struct hcl_token *token = &item->value->token;
	struct slice word;

	if (token->kind == HCL_STRING &&
	    hcl_text_value(token, arena, &word) == ERR_OK &&
	    access_of_word(word) == ACCESS_NONE)
		item_warn(item, "has no effect: write read, write or deny in "
				"small letters");
	else
		repetition_warn(item);
}

/* Check the rule for the name that is key number `label` of the block. */
static void
block_warn(const struct hcl_item *block, size_t label, enum resource resource)
{
	if (block->value->kind == HCL_LITERAL)
		item_warn(
		    block, "is taken for the name, since the rule has none");
	if (block->key_count > label + 1)
		item_warn(block, "has an effect only on its first name");
	for (const struct hcl_item *i = block->value->items; i != NULL;
	     i = i->next) {
		if (slice_equal_fold(i->keys[0], SLICE("policy")) ||
		    (resource == RESOURCE_SERVICE &&
			slice_equal_fold(i->keys[0], SLICE("intentions"))))
			repetition_warn(i);
		else
			item_warn(i, "has no effect: unknown in this rule");
	}
}

static void
rule_warn(const struct hcl_item *item, struct arena *arena)
{
	struct slice word = arena_lower(arena, item->keys[0]);
	bool is_prefix = slice_ends_with(word, PREFIX_SUFFIX);
	enum resource resource;

	if (is_prefix)
		word.size -= PREFIX_SUFFIX.size;
	resource = resource_of_word(word);
	if (resource >= RESOURCE_INTENTION ||
	    (is_prefix && !resource_has_names(resource)))
		item_warn(item, "has no effect: unknown kind of rule");
	else if (!resource_has_names(resource))
		word_warn(item, arena);
	else if (item->key_count > 1)
		block_warn(item, 1, resource);
	else
		for (const struct hcl_item *i = item->value->items; i != NULL;
		     i = i->next)
			block_warn(i, 0, resource);
}

/* Check for text that the parser of HCL drops. */
static void
tokens_warn(struct slice text)
{
	struct hcl_token token, last = { 0 };
	struct hcl_scan scan;

	hcl_scan_init(&scan, text);
	while ((token = hcl_scan_next(&scan)).kind != HCL_EOF) {
		if (token.kind != HCL_COMMENT)
			last = token;
		else if (!slice_starts_with(token.text, SLICE("/*")) &&
			 slice_find(slice_trim_space(token.text), '\r', 0) !=
			     SIZE_MAX)
			say_error(
			    "Warning: line %zu: a comment ends in CR alone, so "
			    "it hides what follows: save the rules with LF",
			    token.at.line);
	}
	if (last.kind == HCL_ASSIGN)
		say_error("Warning: line %zu: the last rule has no value, and "
			  "so no effect",
		    last.at.line);
}

void
rules_warn(struct slice text, struct arena *arena)
{
	struct buf refusal = { 0 };
	enum err err = rules_check_new(text, &refusal);
	char why[JSON_WHY_MAX];
	struct hcl_item *items;
	struct json *tree;

	buf_deinit(&refusal);
	if (err != ERR_OK ||
	    hcl_items_parse(&text, arena, &items, why) != ERR_OK)
		return;
	for (const struct hcl_item *i = items; i != NULL; i = i->next)
		rule_warn(i, arena);
	if (!slice_starts_with(slice_trim_space(text), SLICE("{")))
		tokens_warn(text);
	else if (json_parse_all(text, arena, &tree, why) != ERR_OK)
		say_error("Warning: the JSON has a mistake, after which rules "
			  "may have no effect: %s",
		    why);
}
