/*
 * Templated policies: built-in rules with at most one variable, a name. Tokens
 * and roles store only the template's name and the variable, so each agent
 * makes the rules by itself.
 *
 * Source  Consul's manual, api-docs/acl/templated-policies
 * Tests   tests/system/acl/acl_today_test.py
 */
#ifndef COMMON_TEMPLATES_H
#define COMMON_TEMPLATES_H

#include "common/model/acl_types.h"

#define TEMPLATE_GATEWAY "builtin/api-gateway"
#define TEMPLATE_NODE	 "builtin/node"
#define TEMPLATE_SERVICE "builtin/service"

/* Fill in a template, in the order of names. Returns false after the last. */
bool template_at(size_t index, struct acl_template *);
/* Returns false if there is no such template. */
bool template_find(struct slice name, struct acl_template *);

/* Returns the variable of a templated policy, or an empty text. */
struct slice templated_variable(const struct acl_templated *);
/* Returns false, after appending why, if the template is unknown or the
 * variable does not suit it. */
bool templated_check(const struct acl_templated *, struct buf *why);
/* Returns the rules, which are empty unless templated_check() passes. */
struct slice templated_rules(const struct acl_templated *, struct arena *);
/* Returns these rules as a policy that is stored nowhere. */
struct acl_policy templated_policy(
    const struct acl_templated *, struct arena *);

#endif
