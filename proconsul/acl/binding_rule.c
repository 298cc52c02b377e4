/* `acl binding-rule`. */
#include "object.h"

static int
fill(struct run *run, const struct acl_options *o, struct json *rule,
    bool is_new)
{
	/* Consul applies this default in every update, so that a new
	 * description turns a role into a service. */
	if ((is_new || o->replaces) && o->bind_type == NULL)
		doc_set_text(run, rule, "BindType", "service");
	doc_set_text(run, rule, "AuthMethod", o->method);
	doc_set_text(run, rule, "Description", option_given(o->description));
	doc_set_text(run, rule, "BindType", option_given(o->bind_type));
	doc_set_text(run, rule, "BindName", option_given(o->bind_name));
	doc_set_text(run, rule, "Selector", o->selector);
	if (!doc_is(rule, "BindType", "templated-policy"))
		doc_set(run, rule, "BindVars", NULL);
	if (templated_variables(run, o->variables, rule, "BindVars") != 0)
		return (1);
	if (doc_is(rule, "AuthMethod", ""))
		return (option_missing_usage(run, "method"));
	if (doc_is(rule, "BindType", ""))
		return (option_missing_usage(run, "bind-type"));
	if (doc_is(rule, "BindName", ""))
		return (option_missing_usage(run, "bind-name"));
	return (0);
}

/* clang-format off */
static const struct object_kind kind = {
	.noun = "binding rule",
	.title = "Binding rule",
	.path = "/v1/acl/binding-rule/",
	.list_path = "/v1/acl/binding-rules",
	.key = "ID",
	.unnamed = "Must specify the -id parameter",
	.unnamed_update =
	    "Cannot update a binding rule without specifying the -id parameter",
	.lines = (const struct line[]){
		{ "ID", "ID", FORM_TEXT, IF_ALONE },
		{ "AuthMethod", "AuthMethod" },
		{ "Description", "Description" },
		{ "BindType", "BindType" },
		{ "BindName", "BindName" },
		{ "Selector", "Selector" },
		INDEX_LINES,
		{ NULL },
	},
	.heading = "ID",
	.label_width = 14,
	.fill = fill,
};

#define METHOD_FLAG TEXT_FLAG("method", method, "Name of the auth method.")
#define RULE_FLAGS DESCRIPTION_FLAG, PRINT_FLAGS,                              \
    TEXT_FLAG("selector", selector,                                            \
    "An expression that the verified claims of a login must match for the "    \
    "rule to apply. By default the rule applies to all logins."),              \
    TEXT_FLAG("bind-type", bind_type,                                          \
	"What the rule binds to the token: service, node, role, policy or "    \
	"templated-policy. The default is service."),                          \
    LIST_FLAG("bind-vars", variables,                                          \
	"With -bind-type=templated-policy, sets the template's variable, as name=VALUE. VALUE may refer to claims of the bearer token that is used to log in."),                                   \
    TEXT_FLAG("bind-name", bind_name,                                          \
    "Name of the service, node, role or policy to bind to the token. It may "  \
    "contain claims, such as ${serviceaccount.name}.")

OBJECT_COMMAND(acl_binding_rule_create_spec, &kind, object_create,
    "acl binding-rule create [options]",
    "Creates a binding rule, which decides what identity or role a token gets when it is created by `login`. Needs -method and -bind-name.",
    METHOD_FLAG, RULE_FLAGS)

OBJECT_COMMAND(acl_binding_rule_read_spec, &kind, object_read,
    "acl binding-rule read [options]",
    "Prints the binding rule given by -id.",
    ID_FLAG("binding rule"), PRINT_FLAGS)

OBJECT_COMMAND(acl_binding_rule_update_spec, &kind, object_update,
    "acl binding-rule update [options]",
    "Changes the binding rule given by -id. Tokens that exist already are not "
    "changed.",
    ID_FLAG("binding rule"), RULE_FLAGS, NO_MERGE_FLAG)

OBJECT_COMMAND(acl_binding_rule_delete_spec, &kind, object_delete,
    "acl binding-rule delete [options]",
    "Deletes the binding rule given by -id.",
    ID_FLAG("binding rule"))

OBJECT_COMMAND(acl_binding_rule_list_spec, &kind, object_list,
    "acl binding-rule list [options]",
    "Lists all binding rules, or those of one auth method.",
    METHOD_FLAG, PRINT_FLAGS)
/* clang-format on */
