/*
 * `enroll create`: the first server of a cluster; see enroll.h.
 *
 * Order  DIR/admin is written first, and all else follows from it. The server
 *        has bootstrap_expect = 1 only until it has led: with that setting and
 *        a new disk, it would found a second cluster
 */
#include "common/base/called.h"
#include "enroll.h"

#define CERT_TTL_MIN SECONDS(5)
#define CERT_TTL_MAX SECONDS(INT64_C(87600) * 3600)

/* clang-format off */
#define ENROLL_CREATE_OPTIONS(F)                                               \
	F(TEXT, bind, "bind", "address", NULL,                                 \
	    "IP address at which the other machines reach this one; by "       \
	    "default its only private address.")                               \
	F(DURATION, cert_ttl, "cert-ttl", "duration", { 0 },                   \
	    "How long the agents' certificates last; 720h by default.")        \
	F(TEXT, consul_version, "consul-version", "string", NULL,              \
	    "The agents' consul_version: 1.8, the default, or 1.22.")          \
	F(TEXT, datacenter, "dc", "string", NULL,                              \
	    "Name of the datacenter; dc1 by default.")                         \
	F(TEXT, folder, "dir", "path", "cluster",                              \
	    "Folder for the operator's files.", .initial = "\"cluster\"")      \
	F(TEXT, domain, "domain", "string", NULL,                              \
	    "Domain of the cluster; consul by default.")                       \
	F(DURATION, timeout, "timeout", "duration", SECONDS(120),              \
	    "How long to wait for the agent.", .initial = "2m0s")              \
	HOME_OPTIONS(F)
OPTIONS(enroll_create_options, ENROLL_CREATE_OPTIONS, NO_CLIENT_FLAGS)
/* clang-format on */

struct founding {
	const struct enroll_create_options *options; /* lent */
	struct init admin;			     /* writes into -dir */
	struct home home;
	struct machine *server;
};

/* --- The record. --- */

static struct machine *
server_new(struct founding *f, const char *address)
{
	struct run *run = f->admin.run;
	struct named_agent *agent = NULL;
	struct order order = f->admin.common;

	order.holder = HOLDER_SERVER;
	if (named_agents_parse(run_printf(run, "%s@%s", f->home.name, address),
		&order, &run->arena, &agent, &run->why) != ERR_OK)
		return (NULL);
	return (machine_of(&f->admin, agent));
}

static const char *
address_choose(const struct founding *f)
{
	const struct machine *known = machines_find(&f->admin, f->home.name);

	if (f->options->bind != NULL)
		return (bind_check(f->admin.run, f->options->bind));
	if (known != NULL &&
	    bind_is_local(ip_parse(slice_of_text(known->address))))
		return (known->address);
	return (bind_detect(f->admin.run));
}

/* After a loss, another machine may take the place of the record's server. One
 * of the same name keeps the token, which the backups have. */
static int
server_take(struct founding *f)
{
	struct init *admin = &f->admin;
	struct machine *old = machines_find(admin, f->home.name), *m;
	const char *address = address_choose(f);

	if (address == NULL)
		return (1);
	if ((m = server_new(f, address)) == NULL)
		return (run_fail(admin->run, "Invalid -name or -bind"));
	if (old != NULL && machine_is_server(old) &&
	    strcmp(old->address, m->address) == 0 &&
	    machines_count_servers(admin) == 1) {
		f->server = old;
		return (0);
	}
	if (admin->machines != NULL &&
	    (admin->machines->next != NULL ||
		path_is_taken(init_path(admin, admin->machines->name))))
		return (say_error(
		    ADVICE("%s has the folders of `proconsul init`. For that "
			   "cluster, use `proconsul enroll enable`; for a new "
			   "one, give another -dir."),
		    admin->folder));
	m->token = old != NULL ? old->token : init_token_new(admin->run);
	f->server = admin->machines = m;
	return (0);
}

/* A machine that has its files may only finish or repeat its own founding. */
static int
repeat_check(const struct founding *f)
{
	const struct config_keys *keys = &f->home.found->keys;

	if (!f->home.is_enrolled)
		return (0);
	if (!slice_is(keys->acl.tokens.agent, f->server->token.secret))
		return (say_error(
		    ADVICE("This machine has joined the cluster of %s. For new "
			   "lines, run `proconsul enroll token create`."),
		    f->admin.folder));
	if (keys->bootstrap_expect == 0 && !home_has_raft(&f->home))
		return (say_error(
		    ADVICE(
			"This server has founded its cluster, and has no data "
			"in %s now.\nIf other servers run, give it the line "
			"of `proconsul enroll token create -role=server`.\nIf "
			"all are lost, delete %s,\nempty that folder, run this "
			"again, and restore "
			"a backup."),
		    f->home.data_dir, init_path(&f->home.files, FILE_MACHINE)));
	return (0);
}

static int
admin_plan(struct founding *f)
{
	const struct enroll_create_options *o = f->options;
	const struct init_settings given = { o->datacenter, o->domain, NULL,
		o->consul_version };
	struct init *admin = &f->admin, *files = &f->home.files;
	struct run *run = admin->run;
	const char *fault;

	if (record_provide(admin, &given) != 0)
		return (1);
	admin->config_dir = o->config_dir;
	if ((fault = record_settings_fault(admin)) != NULL)
		return (say_error("Invalid setting: %s", fault));
	files->common = admin->common;
	files->consul_version = admin->consul_version;
	return (
	    folders_plan_authority(admin) || folders_plan_dates(admin) ||
	    (admin->authority.key.size == 0 &&
		pair_read_authority(run,
		    pair_paths_of(run, init_path(admin, INIT_CA)),
		    &admin->authority)) ||
	    home_claim(&f->home,
		fingerprint_first(run, admin->authority.certificate), true) ||
	    server_take(f) || repeat_check(f));
}

/* --- The server. --- */

/* The cluster may have changed its gossip key since the record was written. */
static int
server_write(struct founding *f)
{
	const struct init *admin = &f->admin;
	struct arena *arena = &admin->run->arena;
	struct home *h = &f->home;
	const char *initial = texts_initial(admin);
	struct identity identity = {
		.name = h->name,
		.data_dir = h->data_dir,
		.bind = f->server->address,
		.gossip_key = admin->gossip_key,
		.agent_token = f->server->token.secret,
		.dns_token = admin->tokens[INIT_USE_DNS].secret,
		.is_server = true,
	};
	struct stanza stanza = { h->secret, admin->authority,
		identity.dns_token, admin->tokens[INIT_USE_BACKUP].secret,
		f->options->cert_ttl, h->hosts };

	if (initial == NULL ||
	    (h->secret == NULL &&
		home_begin(h, arena_text(arena, admin->authority.certificate))))
		return (1);
	stanza.secret = h->secret;
	if (stanza.cert_ttl.ns == 0)
		stanza.cert_ttl = h->found->keys.enroll.cert_ttl;
	if (h->is_enrolled)
		identity.gossip_key = arena_text(arena, h->found->keys.encrypt);
	else if (home_put(h, FILE_PEERS, texts_peers(&h->files, 1, "")) != 0)
		return (1);
	return (home_put(h, FILE_TOKENS, initial) ||
		home_finish(h, &stanza, &identity));
}

static int
leader_await(struct founding *f)
{
	struct patience p = patience_begin(
	    f->admin.run, "the server to lead", f->home.timeout, SECONDS(1));
	const char *misses;

	while ((misses = cluster_connect(&f->admin)) != NULL)
		if (!patience_lasts(&p, misses))
			return (say_error(ADVICE(
			    "See `proconsul status` and the agent's log, "
			    "and then run the same command again.")));
	return (0);
}

/* Nobody uses the server yet, so this is the time for the restart. */
static int
bootstrap_end(struct founding *f)
{
	struct home *h = &f->home;

	if (h->is_enrolled && h->found->keys.bootstrap_expect == 0)
		return (0);
	if (home_put(h, FILE_PEERS, texts_peers(&h->files, 0, "")) != 0)
		return (1);
	printf("==> The cluster is founded, so this server will never found "
	       "another\n");
	if (agent_is_startable(h))
		return (agent_start(h) || leader_await(f));
	printf("Restart the agent when it suits you, since its "
	       "bootstrap_expect has changed.\n");
	return (0);
}

/* A restored backup may lack the token of a server with a new name. */
static int
server_record(struct founding *f)
{
	struct run *run = f->admin.run;

	f->server->is_new = true;
	if (cluster_update(&f->admin) != 0)
		return (1);
	if (!machine_record(run, f->server, f->home.secret))
		return (run_fail(run, "Error recording %s", f->home.name));
	return (0);
}

/* --- The command. --- */

static int
lines_print(const struct founding *f)
{
	struct run *run = f->admin.run;
	const char *admin = run_word(run, init_path(&f->admin, INIT_ADMIN));

	printf("\n");
	if (line_create(run, doc_of_pair(run, "Role", "server"), NULL) != 0)
		return (1);
	printf("\n");
	if (line_create(run, doc_of_pair(run, "Role", "client"), NULL) != 0)
		return (1);
	printf(
	    ADVICE("\nBoth lines are secrets. Run three or five servers.\n"
		   "Keep a copy of %s/ in a safe place off this machine. It "
		   "has the CA and the\nmanagement token, and a recovery from "
		   "a backup needs it.\n"
		   "\nThe command line:\n"
		   "    . %s/env && proconsul status\n"),
	    admin, admin);
	return (0);
}

static int
create_locked(struct founding *f)
{
	struct home *h = &f->home;

	if (admin_plan(f) || folders_save(&f->admin))
		return (1);
	printf(f->admin.is_first
		   ? "==> Saved a new CA, gossip key and tokens in %s/\n"
		   : "==> Took the CA, gossip key and tokens from %s/\n",
	    init_path(&f->admin, INIT_ADMIN));
	if (server_write(f) != 0)
		return (1);
	if (h->has_changed)
		printf("==> Saved the files of the server %s at %s in %s\n",
		    h->name, f->server->address, h->files.folder);
	if (agent_is_startable(h)) {
		if (agent_start(h) != 0)
			return (1);
	} else if (h->has_changed) {
		agent_explain_start(h);
		printf("Then run this command again. It prints the lines for "
		       "the other machines.\n");
		return (INIT_NEEDS_YOU);
	}
	return (leader_await(f) || bootstrap_end(f) || server_record(f) ||
		lines_print(f));
}

static int
create_work(struct run *run, const void *options)
{
	const struct enroll_create_options *o = options;
	struct founding f = { o,
		{ .run = run,
		    .folder = o->folder,
		    .is_enrolling = true,
		    .common.validity.backdate = ISSUE_BACKDATE },
		HOME_OF(run, o) };
	int status = 1;

	if (run_check_count(run, 0) != 0)
		return (1);
	if (*o->folder == '\0')
		return (say_error("-dir must not be empty"));
	if (o->given.cert_ttl && (o->cert_ttl.ns < CERT_TTL_MIN.ns ||
				     o->cert_ttl.ns > CERT_TTL_MAX.ns))
		return (say_error("-cert-ttl must be from 5s to 87600h"));
	if (home_open(&f.home) != 0)
		return (1);
	if (init_lock(&f.admin) == 0) {
		status = create_locked(&f);
		init_unlock(&f.admin);
	}
	home_close(&f.home);
	return (status);
}

const struct command_spec enroll_create_spec = {
	.usage = "enroll create [options]",
	.about = "Makes this machine the first server of a cluster with a "
		 "gossip key, TLS, ACLs that deny, and Connect. It starts the "
		 "agent, and prints one line for further servers and one for "
		 "clients.",
	.options = enroll_create_options,
	.work = create_work,
};
