/*
 * The steps of the first server of any datacenter; see enroll.h.
 *
 * Order  the server has bootstrap_expect = 1 only until it has led: with that
 *        setting and a new disk, it would found a second cluster
 */
#include <unistd.h>

#include "common/base/called.h"
#include "enroll.h"
#include "proconsul/lib/files.h"

/* An agent holds a request for 7 s while there is no leader. */
#define ASK_TIMEOUT SECONDS(10)

bool
founder_has_founded(const struct home *h)
{
	return (h->is_enrolled && h->found->keys.bootstrap_expect == 0);
}

/* --- A repeated run. --- */

static struct join_reply
reply_recall(const struct home *h)
{
	const struct config_keys *own = home_keys(h, FILE_MACHINE);
	const struct enroll_keys *stanza = &home_keys(h, FILE_ENROLL)->enroll;

	return ((struct join_reply){
	    .gossip_key = own->encrypt,
	    .agent_token = own->acl.tokens.agent,
	    .dns_token = stanza->dns_token,
	    .primary_datacenter = own->primary_datacenter,
	    .consul_version = home_keys(h, FILE_DEFAULTS)->consul_version,
	    .ca_cert = stanza->ca_cert,
	    .ca_key = stanza->ca_key,
	    .backup_token = stanza->backup_token,
	    .cert_ttl = stanza->cert_ttl,
	});
}

/* The CA and the tokens stay, since this server may be ahead of the leader
 * while they are being replaced. */
static void
servers_ask(struct founder *f, const struct place *others)
{
	struct join_reply *r = &f->outfit.reply;
	struct home *h = f->home;
	struct run *run = h->files.run;
	const struct place own = { others, h->address, h->address,
		RPC_PORT_DEFAULT };
	struct exchange x = { .home = h,
		.places = places_chain(run, f->outfit.places, &own),
		.datacenter = h->files.common.datacenter,
		.fingerprint = fingerprint_first(run, r->ca_cert),
		.role = ENROLL_SERVER };

	if (!(f->is_reached = exchange_try(&x)))
		return;
	r->gossip_key = x.reply.gossip_key;
	r->servers = x.reply.servers;
	r->wan_servers = x.reply.wan_servers;
}

int
founder_recall(
    struct founder *f, const struct place *given, const struct place *others)
{
	const struct home *h = f->home;
	const struct config_keys *peers = home_keys(h, FILE_PEERS);
	struct run *run = h->files.run;
	const struct place *old = places_recall(run, peers->retry_join);

	f->outfit = (struct outfit){ kept_authorities(h), reply_recall(h),
		given != NULL ? given : old,
		places_recall(run, peers->retry_join_wan),
		.is_founding = !founder_has_founded(h) };
	if (f->outfit.is_founding)
		return (0);
	servers_ask(f, places_chain(run, old, others));
	if (f->is_reached || home_has_raft(h))
		return (0);
	return (
	    say_error(ADVICE("This server created the cluster, but it now has "
			     "no data in %s and finds no other server.\n"
			     "If other servers are running, run the join "
			     "command from `proconsul enroll token create "
			     "-role=server` on this machine.\n"
			     "If all servers are lost, delete %s,\n"
			     "empty the data directory, run this command "
			     "again, and restore a backup."),
		h->data_dir, init_path(&h->files, FILE_MACHINE)));
}

/* --- The agent. --- */

int
founder_start(struct founder *f)
{
	struct home *h = f->home;

	if (outfit_write(h, &f->outfit) != 0)
		return (1);
	if (h->has_changed)
		printf("==> Saved the files of the server %s at %s in %s\n",
		    h->name, h->advertised, h->files.folder);
	if (agent_is_startable(h))
		return (apply_files(h));
	if (!h->has_changed && (f->outfit.is_founding || home_has_raft(h)))
		return (0);
	agent_explain_start(h);
	if (f->is_reached && home_has_raft(h))
		return (0);
	printf("Then run this command again. It prints the join commands for "
	       "the other machines.\n");
	return (INIT_NEEDS_YOU);
}

/* A machine may not reach the outer address of its own NAT, and any of its
 * users may listen on the port of plain HTTP while the agent does not. */
static bool
own_connect(const struct founder *f)
{
	const struct join_reply *r = &f->outfit.reply;
	const struct home *h = f->home;
	struct server_access access = { h->address, h->files.common.datacenter,
		h->files.common.domain, init_path(&h->files, FILE_CA),
		{ r->ca_cert, r->ca_key } };

	return (server_connect(h->files.run, &access));
}

int
founder_await(const struct founder *f, const char *token, const char *path)
{
	struct run *run = f->home->files.run;
	struct patience p = patience_begin(run,
	    "the server to become the leader", f->home->timeout, SECONDS(1));

	if (!own_connect(f) ||
	    client_set_token(run->client, token, &run->why) != ERR_OK)
		return (run_fail(run, "Error connecting to the agent"));
	client_set_timeout(run->client, ASK_TIMEOUT);
	while (doc_get(run, path) == NULL)
		if (!patience_lasts(&p, run_keep(run, &run->why)))
			return (say_error(ADVICE(
			    "See `proconsul status` and the agent's log, "
			    "and then run the same command again.")));
	return (0);
}

/* Nobody uses the server yet, so this is the time for the restart. */
int
founder_end(struct founder *f, const char *token, const char *path)
{
	struct home *h = f->home;

	if (!f->outfit.is_founding)
		return (0);
	f->outfit.is_founding = false;
	if (outfit_write(h, &f->outfit) != 0)
		return (1);
	printf("==> The cluster exists now, so bootstrapping is turned off on "
	       "this server, to keep it from starting a second cluster\n");
	if (agent_is_startable(h))
		return (apply_files(h) || founder_await(f, token, path));
	h->action = AGENT_ACTION_MANUAL;
	printf("Restart the agent to apply its new bootstrap_expect setting. "
	       "This is not urgent.\n");
	return (0);
}

/* --- The join commands. --- */

static const struct offer {
	const char *role;
	const char *command_key, *token_key; /* in the outcome */
} offers[] = {
	{ "server", "ServerCommand", "ServerToken" },
	{ "client", "ClientCommand", "ClientToken" },
};

static int
offer_print(
    struct home *h, const struct offer *offer, const struct place *servers)
{
	const struct wishes wishes = { servers };
	struct json *shown = h->outcome.object;
	struct run *run = h->files.run;
	const char *file = run_printf(run, "%s.token", offer->role);
	const struct json *made =
	    token_obtain(run, offer->role, home_recall(h, file));

	if (made == NULL ||
	    home_remember(h, file, doc_text(run, made, "JoinToken")))
		return (1);
	printf("\n");
	line_print(run, made, wishes);
	doc_set(run, shown, "Fingerprint", json_get(made, "Fingerprint"));
	doc_set(run, shown, "Servers",
	    servers == NULL ? json_get(made, "Servers")
			    : doc_new(run, JSON_ARRAY));
	for (; servers != NULL; servers = servers->next)
		doc_push(
		    run, shown, "Servers", doc_of_text(run, servers->text));
	doc_set_text(
	    run, shown, offer->command_key, line_text(run, made, wishes));
	doc_set(run, shown, offer->token_key, json_get(made, "JoinToken"));
	return (0);
}

int
founder_print_lines(struct home *h, const struct place *servers)
{
	for (size_t i = 0; i < COUNT_OF(offers); i++)
		if (offer_print(h, &offers[i], servers) != 0)
			return (1);
	printf("\nKeep both join commands secret. A cluster should have three "
	       "or five servers.\n");
	return (0);
}
