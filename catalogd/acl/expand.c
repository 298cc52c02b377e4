/* The policies and roles of a token; see expand.h. */
#include <stdlib.h>

#include "common/acl/templates.h"
#include "expand.h"

struct expanding {
	const struct state *state; /* lent */
	struct arena *arena;	   /* lent */
	struct buf policies;	   /* struct acl_policy */
};

static void
templated_add(struct expanding *e, const struct acl_templated *templated)
{
	const struct acl_policy policy = templated_policy(templated, e->arena);

	buf_put(&e->policies, &policy, sizeof(policy));
}

static void
identity_add(struct expanding *e, struct slice template, struct slice name,
    struct slice_list datacenters)
{
	struct acl_variables variables = { name };

	templated_add(
	    e, &(struct acl_templated){ template, &variables, datacenters });
}

static void
grants_add(struct expanding *e, struct acl_grants g)
{
	for (size_t i = 0; i < g.policies.count; i++) {
		const struct acl_policy *policy =
		    acl_find(e->state, ACL_POLICIES, g.policies.items[i].id);

		if (policy != NULL)
			buf_put(&e->policies, policy, sizeof(*policy));
	}
	for (size_t i = 0; i < g.service_identities.count; i++)
		identity_add(e, SLICE(TEMPLATE_SERVICE),
		    g.service_identities.items[i].service_name,
		    g.service_identities.items[i].datacenters);
	for (size_t i = 0; i < g.node_identities.count; i++)
		identity_add(e, SLICE(TEMPLATE_NODE),
		    g.node_identities.items[i].node_name,
		    (struct slice_list){
			&g.node_identities.items[i].datacenter, 1 });
	for (size_t i = 0; i < g.templated.count; i++)
		templated_add(e, &g.templated.items[i]);
}

static int
policy_compare(const void *left, const void *right)
{
	const struct acl_policy *a = left, *b = right;

	return (slice_compare(a->id, b->id));
}

static void
policies_keep(struct expanding *e, struct acl_expansion *out)
{
	struct acl_policy *all = (void *)e->policies.data;
	size_t count = e->policies.size / sizeof(*all);

	if (count == 0)
		return;
	qsort(all, count, sizeof(*all), policy_compare);
	out->policies.items = arena_array(e->arena, count, sizeof(*all));
	for (size_t i = 0; i < count; i++)
		if (i == 0 ||
		    !type_equal(&acl_policy_type, &all[i - 1], &all[i]))
			out->policies.items[out->policies.count++] = all[i];
}

struct acl_expansion *
expand_token(
    const struct state *s, const struct acl_token *token, struct arena *arena)
{
	struct acl_expansion *out = arena_alloc(arena, sizeof(*out));
	struct expanding e = { s, arena };

	grants_add(&e, acl_grants_of(ACL_TOKENS, token));
	out->roles.items = arena_array(
	    arena, token->roles.count + 1, sizeof(*out->roles.items));
	for (size_t i = 0; i < token->roles.count; i++) {
		const struct acl_role *role =
		    acl_find(s, ACL_ROLES, token->roles.items[i].id);

		if (role == NULL)
			continue;
		acl_show(s, ACL_ROLES, role, arena,
		    &out->roles.items[out->roles.count++]);
		grants_add(&e, acl_grants_of(ACL_ROLES, role));
	}
	policies_keep(&e, out);
	buf_deinit(&e.policies);
	return (out);
}
