/* `enroll join`: its flags, and the files that it writes; see enroll.h. */
#include <ctype.h>

#include "common/base/host_port.h"
#include "common/hash/digest.h"
#include "enroll.h"

#define TOKEN_VARIABLE "PROCONSUL_JOIN_TOKEN"

/* clang-format off */
#define ENROLL_JOIN_OPTIONS(F)                                                 \
	F(TEXT, bind, "bind", "address", NULL,                                 \
	    "IP address at which the other machines reach this one; by "       \
	    "default the one from which it reaches the server.")               \
	F(TEXT, datacenter, "dc", "string", INIT_DATACENTER,                   \
	    "Name of the datacenter.", .initial = "\"" INIT_DATACENTER "\"")   \
	F(TEXT, domain, "domain", "string", INIT_DOMAIN,                       \
	    "Domain of the cluster.", .initial = "\"" INIT_DOMAIN "\"")        \
	F(TEXT, fingerprint, "fingerprint", "sha256:hex", "",                  \
	    "Fingerprint of the cluster's CA, as in the printed line.")        \
	F(TEXT, join_token, "join-token", "string", NULL,                      \
	    "The join token, which also gives the role. Environment: "         \
	    TOKEN_VARIABLE ".")                                                \
	F(TEXT, token_file, "join-token-file", "path", NULL,                   \
	    "File that holds the join token; - is standard input.")            \
	F(LIST, servers, "server", "addresses", { 0 },                         \
	    "IP addresses or host names of servers, separated by commas, "     \
	    "each with a port unless that is 8300; or a line that names a "    \
	    "provider, as in retry_join. May be repeated.")                    \
	F(DURATION, timeout, "timeout", "duration", SECONDS(600),              \
	    "How long to wait for a server, and then for the agent.",          \
	    .initial = "10m0s")                                                \
	HOME_OPTIONS(F)
OPTIONS(enroll_join_options, ENROLL_JOIN_OPTIONS, NO_CLIENT_FLAGS)
/* clang-format on */

/* --- Flags. No error repeats a value, which may be a misplaced token. --- */

/* Other users can read the arguments, and children get the environment. */
static int
token_take(
    struct run *run, const struct enroll_join_options *o, struct exchange *x)
{
	const char *text = getenv(TOKEN_VARIABLE);
	struct join_token_parts parts;

	if (o->join_token != NULL && o->token_file != NULL)
		return (say_error("Give only one of -join-token and "
				  "-join-token-file"));
	if (o->join_token != NULL)
		text = o->join_token;
	if (o->token_file != NULL &&
	    join_token_parse(slice_of_text(o->token_file), &parts))
		return (
		    say_error("-join-token-file takes a path, not a token"));
	if (o->token_file != NULL &&
	    (text = run_read_text(run, o->token_file)) == NULL)
		return (run_fail(run, "Error reading the join token"));
	if (text == NULL)
		return (say_error("Please give -join-token, -join-token-file "
				  "or " TOKEN_VARIABLE));
	x->join_token =
	    arena_copy(&run->arena, slice_trim_space(slice_of_text(text)));
	if (o->join_token != NULL)
		memset((char *)(uintptr_t)text, 'x', strlen(text));
	unsetenv(TOKEN_VARIABLE);
	if (!join_token_parse(x->join_token, &parts))
		return (
		    say_error("The join token is malformed. It has the form "
			      "ROLE.ID.SECRET; was it copied whole?"));
	x->role = parts.role;
	return (0);
}

static int
fingerprint_take(struct run *run, const char *given, struct exchange *x)
{
	char *text = run_printf(run, "%s", given);
	size_t skip = strlen(FINGERPRINT_PREFIX);

	for (char *p = text; *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	x->fingerprint = text;
	if (strncmp(text, FINGERPRINT_PREFIX, skip) == 0 &&
	    enroll_is_digits(slice_of_text(text + skip), 2UL * DIGEST_BYTES))
		return (0);
	return (
	    say_error("-fingerprint must be " FINGERPRINT_PREFIX
		      " and 64 hexadecimal digits, as in the printed line"));
}

static int
flags_take(
    struct run *run, const struct enroll_join_options *o, struct exchange *x)
{
	const char *fault = record_settings_fault(&x->home->files);
	struct place *places = NULL;

	if (run->argc > 0)
		return (say_error("This command takes only flags. Put a line "
				  "that names a provider in quotes."));
	if (o->servers.count == 0)
		return (
		    say_error("Please name a server, as in -server=10.0.0.1"));
	if (token_take(run, o, x) || fingerprint_take(run, o->fingerprint, x) ||
	    places_parse(run, o->servers, &places))
		return (1);
	x->places = places;
	return (fault != NULL ? say_error("Invalid setting: %s", fault) : 0);
}

/* Set *bind to the flag, or to what an earlier run has written. It stays NULL
 * for a new machine, and for one that has lost that address. */
static int
bind_take(struct exchange *x, const char *given, const char **bind)
{
	const struct home *h = x->home;
	struct slice old = h->found->keys.bind_addr;

	if (given != NULL && (*bind = bind_check(h->files.run, given)) == NULL)
		return (1);
	if (given == NULL && h->is_enrolled &&
	    (!ip_is_valid(old) || bind_is_local(ip_parse(old))))
		*bind = arena_text(&h->files.run->arena, old);
	if (*bind != NULL)
		x->source = ip_parse(slice_of_text(*bind));
	return (0);
}

/* --- The files. --- */

/* Addresses change, so names and providers stay too. A server that joins itself
 * would stop trying the others. */
static const char *
peers_text(struct run *run, struct exchange *x)
{
	struct slice_list *servers = &x->reply.servers;
	struct slice own = ip_text(x->local, &run->arena);
	struct host_and_port last = { .port = SLICE("8301") };
	struct buf lines = { 0 };

	slices_sort(servers->items, servers->count);
	for (size_t i = 0; i < servers->count; i++)
		if (host_port_split(servers->items[i], &last) &&
		    !slice_equal(last.host, own))
			buf_printf(&lines, "  %s,\n",
			    texts_quote(run,
				arena_text(&run->arena, servers->items[i])));
	for (const struct place *p = x->places; p != NULL; p = p->next)
		if (p->host == NULL)
			buf_printf(
			    &lines, "  %s,\n", texts_quote(run, p->text));
		else if (!ip_is_valid(slice_of_text(p->host)))
			buf_printf(&lines, "  %s,\n",
			    texts_quote(run, run_printf(run, "%s:%.*s", p->host,
						 SLICE_ARGS(last.port))));
	return (texts_peers(&x->home->files, 0, run_keep(run, &lines)));
}

static int
files_write(struct run *run, struct exchange *x, const char *bind)
{
	const struct join_reply *r = &x->reply;
	struct arena *arena = &run->arena;
	struct home *h = x->home;
	struct identity identity = {
		.name = h->name,
		.data_dir = h->data_dir,
		.bind = bind,
		.gossip_key = arena_text(arena, r->gossip_key),
		.agent_token = arena_text(arena, r->agent_token),
		.dns_token = arena_text(arena, r->dns_token),
		.is_server = slice_equal(x->role, ENROLL_SERVER),
	};
	const struct stanza stanza = { h->secret, { r->ca_cert, r->ca_key },
		identity.dns_token, arena_text(arena, r->backup_token),
		r->cert_ttl, h->hosts };

	if (r->agent_token.size == 0 ||
	    identity.is_server != (r->ca_key.size > 0))
		return (say_error("The server's reply is incomplete."));
	if (bind == NULL)
		identity.bind = bind_lasting(
		    run, arena_text(arena, ip_text(x->local, arena)));
	if (r->primary_datacenter.size > 0 &&
	    !slice_is(r->primary_datacenter, h->files.common.datacenter))
		identity.primary_datacenter =
		    arena_text(arena, r->primary_datacenter);
	if (r->consul_version.size > 0)
		h->files.consul_version = arena_text(arena, r->consul_version);
	return (home_put(h, FILE_CA, x->authorities) ||
		home_put(h, FILE_PEERS, peers_text(run, x)) ||
		home_finish(h, &stanza, &identity));
}

/* --- The command. --- */

static int
join_locked(struct run *run, struct exchange *x, const char *given_bind)
{
	struct home *h = x->home;
	const char *bind = NULL;

	if (home_claim(
		h, x->fingerprint, slice_equal(x->role, ENROLL_SERVER)) ||
	    bind_take(x, given_bind, &bind))
		return (1);
	printf("==> Enrolling as the %.*s %s\n", SLICE_ARGS(x->role), h->name);
	if (exchange_run(x) || files_write(run, x, bind))
		return (1);
	printf("==> Enrolled from %.*s; the files in %s %s\n",
	    SLICE_ARGS(ip_text(x->local, &run->arena)), h->files.folder,
	    h->has_changed ? "are saved" : "were up to date");
	if (agent_is_startable(h))
		return (agent_start(h) || agent_await(h));
	agent_explain_start(h);
	return (0);
}

static int
join_work(struct run *run, const void *options)
{
	const struct enroll_join_options *o = options;
	struct home home = HOME_OF(run, o);
	struct exchange x = { .home = &home };
	int status;

	home.files.common.datacenter = o->datacenter;
	home.files.common.domain = o->domain;
	if (flags_take(run, o, &x) || home_open(&home))
		return (1);
	status = join_locked(run, &x, o->bind);
	home_close(&home);
	return (status);
}

const struct command_spec enroll_join_spec = {
	.usage = "enroll join [options]",
	.about = "Adds this machine to a cluster, and starts its agent. It "
		 "verifies the cluster by the fingerprint before it sends the "
		 "join token. The same line may be repeated at any time.",
	.options = enroll_join_options,
	.work = join_work,
};
