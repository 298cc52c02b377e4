/* Links tokens and roles to policies, roles and identities; see object.h. The
 * servers drop the links that appear twice. */
#include "object.h"

static int
link_objects(struct run *run, struct json *object, const char *key,
    const struct object_kind *kind, struct flag_list names,
    struct flag_list ids)
{
	for (size_t i = 0; i < names.count; i++)
		doc_push(
		    run, object, key, doc_of_pair(run, "Name", names.items[i]));
	for (size_t i = 0; i < ids.count; i++) {
		const char *id = object_complete_id(run, kind, ids.items[i]);

		if (id == NULL)
			return (run_fail(run, "Error resolving %s ID %s",
			    kind->noun, ids.items[i]));
		doc_push(run, object, key, doc_of_pair(run, "ID", id));
	}
	return (0);
}

/* "NAME" or "NAME:DC1,DC2". */
static int
link_service(struct run *run, struct json *object, const char *text)
{
	char *rest = run_printf(run, "%s", text);
	struct json *identity =
	    doc_of_pair(run, "ServiceName", strsep(&rest, ":"));

	if (rest != NULL && strchr(rest, ':') != NULL)
		return (say_error(
		    "Malformed -service-identity argument: \"%s\"", text));
	while (rest != NULL)
		doc_push(run, identity, "Datacenters",
		    doc_of_text(run, strsep(&rest, ",")));
	doc_push(run, object, "ServiceIdentities", identity);
	return (0);
}

/* "NAME:DC". */
static int
link_node(struct run *run, struct json *object, const char *text)
{
	char *rest = run_printf(run, "%s", text);
	struct json *identity =
	    doc_of_pair(run, "NodeName", strsep(&rest, ":"));

	if (rest == NULL || strchr(rest, ':') != NULL)
		return (say_error(
		    "Malformed -node-identity argument: \"%s\"", text));
	doc_set_text(run, identity, "Datacenter", rest);
	doc_push(run, object, "NodeIdentities", identity);
	return (0);
}

static int
link_all(struct run *run, const struct link_flags *o, struct json *object)
{
	/* A service that is named again loses its former datacenters. */
	for (size_t i = 0; i < o->services.count; i++) {
		char *rest = run_printf(run, "%s", o->services.items[i]);

		doc_drop(run, object, "ServiceIdentities", "ServiceName",
		    strsep(&rest, ":"));
	}
	for (size_t i = 0; i < o->services.count; i++) {
		if (link_service(run, object, o->services.items[i]) != 0)
			return (1);
	}
	for (size_t i = 0; i < o->nodes.count; i++) {
		if (link_node(run, object, o->nodes.items[i]) != 0)
			return (1);
	}
	if (link_objects(run, object, "Policies", &policy_kind, o->policy_names,
		o->policy_ids) != 0)
		return (1);
	return (link_objects(
	    run, object, "Roles", &role_kind, o->role_names, o->role_ids));
}

int
object_link(struct run *run, const struct acl_options *o, struct json *object)
{
	if (link_all(run, &o->links, object) != 0 ||
	    link_all(run, &o->appended, object) != 0)
		return (1);
	return (templated_link(run, o, object));
}

bool
object_has_links(const struct json *object)
{
	static const struct line links[] = { LINK_LINES, { NULL } };

	for (const struct line *line = links; line->key != NULL; line++) {
		if (json_get(object, line->key) != NULL)
			return (true);
	}
	return (false);
}
