/*
 * Any bytes as ACL rules: they give rights or an error text. Each rule in
 * effect is found by its own name, and valid legacy rules can be translated.
 */
#include <assert.h>

#include "common/acl/rights.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
check(const struct rights *rights, const struct rule *rule)
{
	const struct rights_rule *found =
	    rights_explain(rights, rule->resource, rule->name, ACCESS_READ);
	bool may_write =
	    rights_allow(rights, rule->resource, rule->name, ACCESS_WRITE);

	assert(found != NULL);
	assert(slice_equal_fold(found->rule.name, rule->name));
	assert(may_write == (found->rule.access == ACCESS_WRITE));
	assert(may_write ||
	       !rights_allow_all(rights, rule->resource, ACCESS_WRITE));
	assert(may_write || rule->resource != RESOURCE_KEY ||
	       !rights_allow(
		   rights, rule->resource, rule->name, ACCESS_WRITE_PREFIX));
}

static bool
compile(struct slice text, enum rights_origin origin)
{
	struct rights_source source = { origin, .text = text };
	struct rights *rights = NULL;
	struct buf why = { 0 };
	bool is_valid =
	    rights_new(&source, 1, RIGHTS_ALLOW, &rights, &why) == ERR_OK;

	assert(is_valid == (why.size == 0));
	for (size_t i = 0; is_valid && rights_rule_at(rights, i) != NULL; i++)
		check(rights, &rights_rule_at(rights, i)->rule);
	rights_release(rights);
	buf_deinit(&why);
	return (is_valid);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice text = slice(data, size);
	struct buf out = { 0 }, why = { 0 };
	bool is_valid = compile(text, RIGHTS_LEGACY);
	enum err err = rules_translate(text, &out, &why);

	assert(err == ERR_OK || !is_valid);
	compile(text, RIGHTS_POLICY);
	buf_deinit(&out);
	buf_deinit(&why);
	return (0);
}
