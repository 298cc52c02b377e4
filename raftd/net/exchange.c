/* Requests to identity providers; see exchange.h. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/base/openssl_library.h"
#include "common/codec/web_text.h"
#include "common/log/log.h"
#include "common/tls/tls.h"
#include "common/tls/tls_system.h"
#include "raftd/raftd.h"

/* Lives in the arena of its call. */
struct exchange {
	struct exchanges *owner; /* lent */
	struct call *call;
	const struct peer_exchange *asked;
	struct job job;
	struct tls *tls; /* owned until the link has its stream */
};

void
exchanges_open(struct exchanges *all, const struct daemon *daemon)
{
	struct buf why = { 0 };

	links_init(&all->links, daemon->loop, "");
	if (!daemon->config->is_server || !daemon->config->keys.acl.enabled)
		return;
	if (openssl_load_ssl(&why))
		tls_system_read(TLS_ALL_SOURCES, &all->system_authorities);
	else
		log_warn("agent.server",
		    "ACL auth methods cannot use HTTPS, because libssl cannot "
		    "be loaded",
		    "error=\"%s\"", buf_text(&why));
	buf_deinit(&why);
}

static void
on_end(struct link *link, const char *why)
{
	link_close(link);
	call_fail(link->user_data, "%s", why);
}

static void
on_timer(struct link *link)
{
	on_end(link, "i/o timeout");
}

static void
on_finished(struct link *link)
{
	call_answer(link->user_data, &text_type,
	    &(struct text){ buf_slice(&link->in) });
	link_close(link);
}

static void
on_bytes(struct link *link)
{
	if (link->in.size > LOGIN_REPLY_BYTES_MAX)
		on_end(link, "the reply is too large");
	else if (web_reply_is_whole(buf_slice(&link->in)))
		on_finished(link);
}

static void
dial(void *arg)
{
	static const struct link_use use = {
		.on_bytes = on_bytes,
		.on_timer = on_timer,
		.on_finished = on_finished,
		.on_end = on_end,
	};
	struct exchange *e = arg;
	struct arena *arena = &e->call->arena;
	struct link *link = link_dial(&e->owner->links,
	    arena_text(arena, e->asked->address), &use, e->call);

	if (e->asked->server_name.size > 0)
		link_dial_tls(
		    link, e->tls, arena_text(arena, e->asked->server_name));
	tls_free(e->tls);
	buf_put_slice(link_out(link), e->asked->request);
	link_set_timer(link, MILLISECONDS(LOGIN_EXCHANGE_MS));
}

/* Runs in a worker: the system's CAs take tens of milliseconds to parse. */
static void
trust(void *arg)
{
	struct exchange *e = arg;
	struct config_tls keys = { .tls_min_version = SLICE("tls12") };
	struct tls_files files = { .authorities = e->asked->authorities };
	struct buf why = { 0 };

	if (files.authorities.size == 0)
		files.authorities = buf_slice(&e->owner->system_authorities);
	e->tls = tls_new(&keys, &files, &why);
	assert(e->tls != NULL); /* only files that the keys name can fail */
}

void
on_exchange(struct daemon *daemon, struct call *call, const void *request)
{
	struct raftd *d = daemon->state;
	struct exchange *e = arena_alloc(&call->arena, sizeof(*e));

	*e = (struct exchange){ &d->exchanges, call, request,
		{ .run = trust, .done = dial, .arg = e } };
	if (e->asked->server_name.size == 0)
		dial(e);
	else if (openssl.has_ssl)
		worker_add(daemon->workers[WORKER_SHORT], &e->job);
	else
		call_fail(call, "libssl is not installed");
}
