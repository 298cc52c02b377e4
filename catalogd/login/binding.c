/* Applies binding rules and names the tokens of logins; see binding.h. */
#include <ctype.h>

#include "binding.h"
#include "catalogd/access/token_name.h"
#include "catalogd/acl/objects.h"
#include "catalogd/core/catalog/hil.h"
#include "common/acl/templates.h"
#include "common/match/filter.h"
#include "refuse.h"

#define INVALID "Invalid Binding Rule: "

TYPE_DEFINE(service_account, SERVICE_ACCOUNT, "ServiceAccount")
TYPE_DEFINE_FACE(claims_kubernetes, CLAIMS_KUBERNETES, claims)

static bool
selector_read(const struct acl_binding_rule *rule,
    const struct auth_config *config, struct arena *arena,
    const struct filter **out, struct slice *fault)
{
	const struct type *type =
	    config->is_kubernetes ? &claims_kubernetes_type : &claims_jwt_type;
	struct buf why = { 0 };
	enum err err = filter_read(rule->selector, type, arena, out, &why);

	if (err != ERR_OK)
		*fault = arena_copy(arena,
		    slice_tail(buf_slice(&why), SLICE(FILTER_FAILED).size));
	buf_deinit(&why);
	return (err == ERR_OK);
}

static bool
selector_holds(const struct acl_binding_rule *rule,
    const struct auth_config *config, const struct claims *claims)
{
	struct arena arena = { 0 };
	const struct filter *filter;
	struct slice fault;
	bool holds = selector_read(rule, config, &arena, &filter, &fault) &&
		     filter_holds(filter, claims);

	arena_deinit(&arena);
	return (holds);
}

static void
variable_add(struct pair_list *all, struct slice name, struct slice value)
{
	all->items[all->count++] = (struct pair){ name, value };
}

/* Returns the variables that the claims give, with room for two more. That of a
 * missing claim is empty. */
static struct pair_list
variables_of(const struct auth_config *config, const struct claims *claims,
    struct arena *arena)
{
	const struct service_account *account = &claims->account;
	struct pair_list all = { arena_array(
	    arena, config->values.count + 3 + 2, sizeof(*all.items)) };
	size_t next = 0; /* the claims have the order of the mappings */

	if (config->is_kubernetes) {
		variable_add(
		    &all, SLICE("serviceaccount.namespace"), account->space);
		variable_add(&all, SLICE("serviceaccount.name"), account->name);
		variable_add(&all, SLICE("serviceaccount.uid"), account->uid);
	}
	for (size_t i = 0; i < config->values.count; i++) {
		struct slice name = config->values.items[i].value,
			     value = { 0 };

		if (next < claims->values.count &&
		    slice_equal(claims->values.items[next].key, name))
			value = claims->values.items[next++].value;
		variable_add(&all,
		    arena_printf(arena, "value.%.*s", SLICE_ARGS(name)), value);
	}
	return (all);
}

/* Returns the variables of a BindName, whose values are in lower case. */
static struct hil_scope
scope_of(const struct auth_config *config, const struct claims *claims,
    struct arena *arena)
{
	struct pair_list all = variables_of(config, claims, arena);

	for (size_t i = 0; i < all.count; i++) {
		struct slice *value = &all.items[i].value;
		uint8_t *lower = arena_alloc(arena, value->size);

		for (size_t at = 0; at < value->size; at++)
			lower[at] = (uint8_t)tolower(value->data[at]);
		*value = slice(lower, value->size);
	}
	return ((struct hil_scope){ all });
}

static bool
is_templated(const struct acl_binding_rule *rule)
{
	return (slice_is(rule->bind_type, "templated-policy"));
}

/* Compute the BindName or, for a templated policy, the variable. On failure
 * *out is the reason. */
static bool
name_compute(const struct acl_binding_rule *rule, const struct hil_scope *scope,
    struct arena *arena, struct slice *out)
{
	struct buf why = { 0 };
	struct slice text = !is_templated(rule)	      ? rule->bind_name
			    : rule->bind_vars != NULL ? rule->bind_vars->name
						      : SLICE("");
	struct hil_node *root;
	bool is_ok = hil_parse(text, arena, &root, &why) == ERR_OK &&
		     hil_eval(root, scope, arena, out, &why) == ERR_OK;

	*out = arena_copy(arena, is_ok ? *out : buf_slice(&why));
	buf_deinit(&why);
	return (is_ok);
}

static bool
template_suits(
    const struct acl_binding_rule *rule, struct slice name, struct buf *why)
{
	struct acl_variables variables = { name };

	return (templated_check(
	    &(struct acl_templated){ rule->bind_name, &variables }, why));
}

static bool
name_is_valid(const struct acl_binding_rule *rule, struct slice name)
{
	if (slice_is(rule->bind_type, "policy"))
		return (acl_is_name(ACL_POLICIES, name));
	if (slice_is(rule->bind_type, "role"))
		return (acl_is_name(ACL_ROLES, name));
	return (acl_is_identity_name(name));
}

bool
binding_check(const struct acl_binding_rule *rule,
    const struct acl_auth_method *method, struct arena *arena, struct buf *why)
{
	struct slice type = rule->bind_type, text;
	const struct filter *filter;
	struct auth_config config;
	struct hil_scope scope;

	if (!auth_config_read(method, arena, &config, why))
		return (false);
	if (!selector_read(rule, &config, arena, &filter, &text))
		return (REFUSE(why,
		    "invalid Binding Rule: Selector is invalid: %.*s",
		    SLICE_ARGS(text)));
	if (type.size == 0)
		return (REFUSE(why, INVALID "no BindType is set"));
	if (rule->bind_name.size == 0)
		return (REFUSE(why, INVALID "no BindName is set"));
	if (!slice_is(type, "service") && !slice_is(type, "node") &&
	    !slice_is(type, "role") && !slice_is(type, "policy") &&
	    !is_templated(rule))
		return (REFUSE(why, INVALID "unknown BindType \"%.*s\"",
		    SLICE_ARGS(type)));
	if (rule->bind_vars != NULL && rule->bind_vars->name.size > 0 &&
	    !is_templated(rule))
		return (REFUSE(why, INVALID "BindVars can be set only if "
					    "BindType is templated-policy"));
	scope = scope_of(&config, &(struct claims){ 0 }, arena);
	for (size_t i = 0; i < scope.variables.count; i++)
		scope.variables.items[i].value = SLICE("fake");
	if (!name_compute(rule, &scope, arena, &text))
		return (REFUSE(
		    why, INVALID "invalid BindName: %.*s", SLICE_ARGS(text)));
	if (is_templated(rule))
		return (template_suits(rule, text, why));
	return (name_is_valid(rule, text) ||
		REFUSE(why, INVALID "invalid BindName"));
}

static bool
name_bind(const struct acl_binding_rule *rule, const struct hil_scope *scope,
    struct arena *arena, struct slice *out, struct buf *why)
{
	if (!name_compute(rule, scope, arena, out))
		return (REFUSE(why,
		    "cannot compute \"%.*s\" bind name for bind target: %.*s",
		    SLICE_ARGS(rule->bind_type), SLICE_ARGS(*out)));
	if (is_templated(rule))
		return (template_suits(rule, *out, why));
	if (name_is_valid(rule, *out))
		return (true);
	buf_printf(why,
	    "computed \"%.*s\" bind name for bind target is invalid: ",
	    SLICE_ARGS(rule->bind_type));
	buf_put_quoted(why, *out);
	return (false);
}

/* Make room for one link of each kind for each rule. */
static void
links_reserve(
    struct acl_token *t, const struct state *state, struct arena *arena)
{
	const struct row *row;
	size_t count = 0;

	ACL_EACH(state, ACL_BINDING_RULES, row)
		count++;
	t->policies.items =
	    arena_array(arena, count, sizeof(*t->policies.items));
	t->templated.items =
	    arena_array(arena, count, sizeof(*t->templated.items));
	t->roles.items = arena_array(arena, count, sizeof(*t->roles.items));
	t->service_identities.items =
	    arena_array(arena, count, sizeof(*t->service_identities.items));
	t->node_identities.items =
	    arena_array(arena, count, sizeof(*t->node_identities.items));
}

static void
templated_add(struct acl_token *t, struct slice template, struct slice name,
    struct arena *arena)
{
	struct acl_variables *variables =
	    arena_alloc(arena, sizeof(*variables));

	variables->name = name;
	t->templated.items[t->templated.count++] =
	    (struct acl_templated){ arena_copy(arena, template), variables };
}

static void
link_add(struct acl_token *t, const struct state *state,
    struct slice datacenter, struct slice type, struct slice name)
{
	const struct acl_role *role = acl_find_named(state, ACL_ROLES, name);
	const struct acl_policy *policy =
	    acl_find_named(state, ACL_POLICIES, name);

	if (slice_is(type, "service"))
		t->service_identities.items[t->service_identities.count++] =
		    (struct acl_service_identity){ name };
	else if (slice_is(type, "node"))
		t->node_identities.items[t->node_identities.count++] =
		    (struct acl_node_identity){ name, datacenter };
	else if (slice_is(type, "role") && role != NULL)
		t->roles.items[t->roles.count++].id = role->id;
	else if (slice_is(type, "policy") && policy != NULL)
		t->policies.items[t->policies.count++].id = policy->id;
	else if (slice_is(type, "policy") && slice_is(name, ACL_READ_ONLY_NAME))
		t->policies.items[t->policies.count++].id =
		    SLICE(ACL_READ_ONLY_ID);
}

bool
binding_apply(const struct state *state, struct slice datacenter,
    const struct auth_config *config, const struct claims *claims,
    struct arena *arena, struct acl_token *token, struct buf *why)
{
	struct hil_scope scope = scope_of(config, claims, arena);
	const struct row *row;

	links_reserve(token, state, arena);
	ACL_EACH(state, ACL_BINDING_RULES, row) {
		const struct acl_binding_rule *rule =
		    &ACL_OF(row)->binding_rule;
		struct slice name;

		if (!slice_equal_fold(rule->auth_method, token->auth_method) ||
		    !selector_holds(rule, config, claims))
			continue;
		if (!name_bind(rule, &scope, arena, &name, why))
			return (false);
		if (is_templated(rule))
			templated_add(token, rule->bind_name, name, arena);
		else
			link_add(
			    token, state, datacenter, rule->bind_type, name);
	}
	if (acl_token_has_grants(token))
		return (true);
	/* The other types keep the words of Consul. */
	return (REFUSE(why, ACL_DENIED "%s",
	    config->is_oidc
		? ": no binding rule gives this user a role, policy or identity"
		: ""));
}

/* --- The names of tokens. --- */

/* Expand TokenNameFormat. Empty variables are left out, so that a missing claim
 * is an error: the rest of the name could be the same for many people. */
static bool
format_expand(const struct acl_auth_method *method, struct pair_list variables,
    struct arena *arena, struct slice *name, struct buf *why)
{
	struct hil_scope scope = { .variables.items = variables.items };
	struct hil_node *root;
	struct slice text;
	const char *fault;

	for (size_t i = 0; i < variables.count; i++)
		if (variables.items[i].value.size > 0)
			scope.variables.items[scope.variables.count++] =
			    variables.items[i];
	variable_add(&scope.variables, SLICE("auth_method_name"), method->name);
	variable_add(&scope.variables, SLICE("auth_method_type"), method->type);
	if (hil_parse(method->token_name_format, arena, &root, why) != ERR_OK ||
	    hil_eval(root, &scope, arena, &text, why) != ERR_OK)
		return (false);
	if ((fault = token_name_fault(text)) != NULL)
		return (REFUSE(why, "the name %s", fault));
	*name = text;
	return (true);
}

bool
binding_check_format(const struct acl_auth_method *method,
    const struct auth_config *config, struct arena *arena, struct buf *why)
{
	struct pair_list all =
	    variables_of(config, &(struct claims){ 0 }, arena);
	struct slice name;

	for (size_t i = 0; i < all.count; i++)
		all.items[i].value = SLICE("1");
	return (method->token_name_format.size == 0 ||
		format_expand(method, all, arena, &name, why));
}

bool
binding_name_token(const struct acl_auth_method *method,
    const struct auth_config *config, const struct claims *claims,
    struct arena *arena, struct acl_token *token, struct buf *why)
{
	return (method->token_name_format.size == 0 ||
		format_expand(method, variables_of(config, claims, arena),
		    arena, &token->name, why));
}
