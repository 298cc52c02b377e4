/* `tls ca create`: a certificate authority, in the current folder. */
#include "tls_pair.h"

struct tls_ca_options {
	struct validity validity;
	const char *domain, *common_name, *cluster_id;
	bool is_constrained;
	struct flag_list permitted;
};

/* clang-format off */
#define AT(member) offsetof(struct tls_ca_options, member)
static const struct flag flags[] = {
	{ "additional-name-constraint", FLAG_LIST, AT(permitted), "value",
	    "One more DNS name that -name-constraint permits, with all names "
	    "below it. May be repeated.", NULL, false },
	{ "cluster-id", FLAG_TEXT, AT(cluster_id), "string",
	    "Give the authority the name spiffe://ID.DOMAIN, as a root of "
	    "Connect has it.", NULL, false },
	{ "common-name", FLAG_TEXT, AT(common_name), "string",
	    "Name of the authority; by default Consul Agent CA with its serial "
	    "number.", NULL, false },
	{ "days", FLAG_INT, AT(validity.days), "int",
	    "Days until the authority expires; five years by default.", "1825",
	    false },
	{ "domain", FLAG_TEXT, AT(domain), "string",
	    "Domain of the cluster, consul by default. The names of the files "
	    "begin with it.", "\"consul\"", false },
	{ "name-constraint", FLAG_BOOL, AT(is_constrained), "",
	    "Let the authority sign for no DNS names but those in the domain "
	    "and localhost. This cannot be changed later.", NULL, false },
	FLAGS_END,
};
/* clang-format on */

static int
tls_ca_work(struct run *run, const void *options)
{
	const struct tls_ca_options *o = options;
	struct pair_paths paths =
	    pair_paths_of(run, run_printf(run, "%s-agent-ca", o->domain));
	const char *taken = pair_taken(paths);
	struct charter c = { o->validity };
	struct pem_pair pair;

	if (taken != NULL)
		return (say_error("%s already exists.", taken));
	if (o->is_constrained) {
		c.permitted = o->permitted;
		flag_list_add(&c.permitted, o->domain, &run->arena);
		flag_list_add(&c.permitted, "localhost", &run->arena);
	}
	if (*o->common_name != '\0')
		c.common_name = o->common_name;
	if (*o->cluster_id != '\0')
		c.trust_domain =
		    run_printf(run, "%s.%s", o->cluster_id, o->domain);
	if (issue_authority(&c, &run->arena, &pair, &run->why) != ERR_OK)
		return (say_error("%s", buf_text(&run->why)));
	return (pair_save(run, paths, &pair));
}

static const struct command_spec spec = {
	.usage = "tls ca create [options]",
	.about = "Makes a certificate authority in the current folder: "
		 "DOMAIN-agent-ca.pem, which every agent needs, and "
		 "DOMAIN-agent-ca-key.pem, which no agent should have.",
	.flags = flags,
	.work = tls_ca_work,
};

int
tls_ca_create_run(int argc, char **argv)
{
	struct tls_ca_options options = { .validity.days = ISSUE_AUTHORITY_DAYS,
		.domain = "consul",
		.common_name = "",
		.cluster_id = "" };

	return (command_main(&spec, argc, argv, &options));
}
