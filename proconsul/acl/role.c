/* `acl role`. */
#include "object.h"

static int
fill(struct run *run, const struct acl_options *o, struct json *role,
    bool is_new)
{
	if (is_new && !option_given(o->name))
		return (option_missing_usage(run, "name"));
	doc_set_text(run, role, "Name", option_given(o->name));
	doc_set_text(run, role, "Description", option_given(o->description));
	if (object_link(run, o, role) != 0)
		return (1);
	if (is_new && !object_has_links(role))
		return (
		    say_error("Cannot create a role without specifying "
			      "-policy-name, -policy-id, -service-identity, or "
			      "-node-identity at least once"));
	return (0);
}

static int
read_work(struct run *run, const void *options)
{
	const struct acl_options *o = options;
	const struct json *role;

	if (option_given(o->id) || !option_given(o->name))
		return (object_read(run, o));
	if (!object_connect(run, o))
		return (1);
	role = doc_ask(run, "GET", "/v1/acl/role/name/", o->name, NULL);
	if (role == NULL)
		return (run_fail(run, "Error reading role \"%s\"", o->name));
	if (role->kind != JSON_OBJECT)
		return (say_error("Role not found with name \"%s\"", o->name));
	return (object_print(run, o, role));
}

/* clang-format off */
const struct object_kind role_kind = {
	.noun = "role",
	.title = "Role",
	.path = "/v1/acl/role/",
	.list_path = "/v1/acl/roles",
	.key = "ID",
	.unnamed = "Must specify either the -id or -name parameters",
	.unnamed_update =
	    "Cannot update a role without specifying the -id parameter",
	.lines = (const struct line[]){
		{ "ID", "ID" },
		{ "Name", "Name", FORM_TEXT, IF_ALONE },
		{ "Description", "Description" },
		HASH_LINE,
		INDEX_LINES,
		LINK_LINES,
		{ NULL },
	},
	.heading = "Name",
	.label_width = 14,
	.fill = fill,
};

#define ROLE_FLAGS NAME_FLAG("role"), DESCRIPTION_FLAG, LINK_FLAGS, PRINT_FLAGS

OBJECT_COMMAND(acl_role_create_spec, &role_kind, object_create,
    "acl role create [options]",
    "Creates a role, which is a named set of policies and identities. Needs "
    "-name and at least one policy or identity.",
    ROLE_FLAGS, TEMPLATED_CREATE_FLAGS)

OBJECT_COMMAND(acl_role_read_spec, &role_kind, read_work,
    "acl role read [options]",
    "Prints the role given by -id or -name.",
    ID_FLAG("role"), NAME_FLAG("role"), PRINT_FLAGS)

OBJECT_COMMAND(acl_role_update_spec, &role_kind, object_update,
    "acl role update [options]",
    "Changes the role given by -id or -name. If you give both flags, the role "
    "is renamed. The policies and identities that you give are added to the "
    "existing ones.",
    ID_FLAG("role"), ROLE_FLAGS, TEMPLATED_UPDATE_FLAGS, NO_MERGE_FLAG)

OBJECT_COMMAND(acl_role_delete_spec, &role_kind, object_delete,
    "acl role delete [options]",
    "Deletes the role given by -id or -name, even if it is in use.",
    ID_FLAG("role"), NAME_FLAG("role"))

OBJECT_COMMAND(acl_role_list_spec, &role_kind, object_list,
    "acl role list [options]",
    "Lists all roles.",
    PRINT_FLAGS)
/* clang-format on */
