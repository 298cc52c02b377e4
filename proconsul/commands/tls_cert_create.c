/* `tls cert create`: one certificate and its key, in the current folder. */
#include "proconsul/lib/files.h"
#include "tls_pair.h"

#define DOMAIN_MARK	"#DOMAIN#"
#define FILE_NUMBER_MAX 10000

#define SERVER_WARNING                                                         \
	"==> WARNING: Server Certificates grants authority to become a\n"      \
	"    server and access all state in the cluster including root keys\n" \
	"    and all ACL tokens. Do not distribute them to production hosts\n" \
	"    that are not server nodes. Store them as securely as CA keys.\n"

struct tls_cert_options {
	struct order order;
	struct pair_paths authority;
	const char *node;
	bool is_server, is_client, is_cli;
};

/* clang-format off */
#define AT(member) offsetof(struct tls_cert_options, member)
static const struct flag flags[] = {
	{ "additional-dnsname", FLAG_LIST, AT(order.names), "value",
	    "One more DNS name of the agent, besides localhost. May be "
	    "repeated.", NULL, false },
	{ "additional-ipaddress", FLAG_LIST, AT(order.addresses), "value",
	    "One more IP address of the agent, besides 127.0.0.1. May be "
	    "repeated.", NULL, false },
	{ "ca", FLAG_TEXT, AT(authority.certificate), "string",
	    "File with the certificate of the authority; DOMAIN-agent-ca.pem "
	    "by default.", "\"" DOMAIN_MARK "-agent-ca.pem\"", false },
	{ "cli", FLAG_BOOL, AT(is_cli), "",
	    "Make a certificate for the command line.", NULL, false },
	{ "client", FLAG_BOOL, AT(is_client), "",
	    "Make a certificate for a client agent.", NULL, false },
	{ "days", FLAG_INT, AT(order.validity.days), "int",
	    "Days until the certificate expires; one year by default.", "365",
	    false },
	{ "dc", FLAG_TEXT, AT(order.datacenter), "string",
	    "Datacenter of the agent, dc1 by default.", "\"dc1\"", false },
	{ "domain", FLAG_TEXT, AT(order.domain), "string",
	    "Domain of the cluster, consul by default.", "\"consul\"", false },
	{ "key", FLAG_TEXT, AT(authority.key), "string",
	    "File with the key of the authority; DOMAIN-agent-ca-key.pem by "
	    "default.", "\"" DOMAIN_MARK "-agent-ca-key.pem\"", false },
	{ "node", FLAG_TEXT, AT(node), "string",
	    "With -server, add the name NODE.server.DC.DOMAIN.", NULL, false },
	{ "server", FLAG_BOOL, AT(is_server), "",
	    "Make a certificate for a server.", NULL, false },
	FLAGS_END,
};
/* clang-format on */

static const char *
with_domain(struct run *run, const char *path, const char *domain)
{
	const char *mark = strstr(path, DOMAIN_MARK);

	if (mark == NULL)
		return (path);
	return (run_printf(run, "%.*s%s%s", (int)(mark - path), path, domain,
	    mark + strlen(DOMAIN_MARK)));
}

/* Returns the list without blanks around its texts, and without empty ones. */
static struct flag_list
trimmed(struct arena *arena, struct flag_list list)
{
	struct flag_list out = { 0 };

	for (size_t i = 0; i < list.count; i++) {
		struct slice text =
		    slice_trim_space(slice_of_text(list.items[i]));

		if (text.size > 0)
			flag_list_add(&out, arena_text(arena, text), arena);
	}
	return (out);
}

static struct order
order_of(struct run *run, const struct tls_cert_options *o)
{
	struct order order = o->order;

	order.holder = o->is_server ? HOLDER_SERVER : HOLDER_CLIENT;
	order.names = trimmed(&run->arena, order.names);
	order.addresses = trimmed(&run->arena, order.addresses);
	if (o->is_cli) {
		order.holder = HOLDER_CLI;
		order.names = (struct flag_list){ 0 };
	}
	if (*o->node != '\0')
		flag_list_add(&order.names,
		    run_printf(run, "%s.server.%s.%s", o->node,
			order.datacenter, order.domain),
		    &run->arena);
	return (order);
}

/* Save the pair under the first number that is free. */
static int
save(struct run *run, const struct order *order, const struct pem_pair *pair)
{
	for (int number = 0; number <= FILE_NUMBER_MAX; number++) {
		struct pair_paths paths = pair_paths_of(run,
		    run_printf(run, "%s-%s-%s-%d", order->datacenter,
			holder_name(order->holder), order->domain, number));

		if (pair_taken(paths) == NULL)
			return (pair_save(run, paths, pair));
	}
	return (
	    say_error("Could not find a filename that doesn't already exist"));
}

static int
tls_cert_work(struct run *run, const void *options)
{
	const struct tls_cert_options *o = options;
	struct order order = order_of(run, o);
	struct pair_paths paths = {
		with_domain(run, o->authority.certificate, order.domain),
		with_domain(run, o->authority.key, order.domain),
	};
	struct pem_pair authority, pair;
	enum err err;

	if (*paths.certificate == '\0')
		return (say_error("Please provide the ca"));
	if (*paths.key == '\0')
		return (say_error("Please provide the key"));
	if (o->is_server + o->is_client + o->is_cli != 1)
		return (say_error(
		    "Please provide either -server, -client, or -cli"));
	if (*o->node != '\0' && !o->is_server)
		return (say_error("-node requires -server"));
	if (pair_read_authority(run, paths, &authority) != 0)
		return (1);
	printf("%s==> Using %s and %s\n", o->is_server ? SERVER_WARNING : "",
	    paths.certificate, paths.key);
	err = issue_certificate(
	    &authority, &order, &run->arena, &pair, &run->why);
	if (err != ERR_OK)
		return (say_error("%s", buf_text(&run->why)));
	return (save(run, &order, &pair));
}

static const struct command_spec spec = {
	.usage = "tls cert create [options]",
	.about = "Makes a certificate and its key for a server, a client agent "
		 "or the command line, signed by the authority of `tls ca "
		 "create`. They are saved in the current folder as "
		 "DC-KIND-DOMAIN-N.pem and DC-KIND-DOMAIN-N-key.pem, with the "
		 "first number that is free.",
	.flags = flags,
	.work = tls_cert_work,
};

int
tls_cert_create_run(int argc, char **argv)
{
	struct tls_cert_options options = {
		.order.datacenter = "dc1",
		.order.domain = "consul",
		.order.validity.days = ISSUE_CERTIFICATE_DAYS,
		.authority.certificate = DOMAIN_MARK "-agent-ca.pem",
		.authority.key = DOMAIN_MARK "-agent-ca-key.pem",
		.node = "",
	};

	return (command_main(&spec, argc, argv, &options));
}
