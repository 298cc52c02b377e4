/*
 * Forwards questions outside our zone to the recursors, and their answers back
 * to the client. Both are unchanged except for the id.
 *
 * Source  docs/consul/dns.md 7; Consul dns.go, handleRecurse
 */
#include <stdlib.h>

#include "dnsd.h"
#include "reply.h"
#include "common/base/xmalloc.h"

struct forward {
	TAILQ_ENTRY(forward) link;
	struct instant begun;
	struct dnsd *dnsd; /* lent */
	struct dns_query query;
	struct asker asker;
};

static void
on_reply(void *arg, uint8_t *data, size_t size)
{
	struct forward *f = arg;
	struct dnsd *d = f->dnsd;

	if (size == 0) {
		data = d->message;
		size = answer_write(&d->writer, &d->settings, d->unresolved,
		    &f->query, asker_is_tcp(&f->asker), data);
	}
	reply_set_id(data, f->query.id);
	asker_reply(d, &f->asker, slice(data, size));
	TAILQ_REMOVE(&d->forwards, f, link);
	free(f);
}

static size_t
reply_bytes_max(const struct dns_query *q)
{
	return (q->has_edns && q->udp_size > DNS_UDP_BYTES ? q->udp_size
							   : DNS_UDP_BYTES);
}

void
forward(struct dnsd *d, const struct dns_query *q, struct slice message,
    const struct asker *asker)
{
	struct forward *f = xmalloc(sizeof(*f));
	struct recurse_goal goal = {
		.query = &f->query,
		.reply_bytes_max = reply_bytes_max(q),
		.is_tcp = asker_is_tcp(asker),
		.is_relay = true,
	};

	f->dnsd = d;
	f->query = *q;
	f->query.message = message;
	f->asker = *asker;
	recurse(d, &goal, on_reply, f);
	f->begun = d->now;
	TAILQ_INSERT_TAIL(&d->forwards, f, link);
	if (asker->conn != NULL)
		tcp_hold(asker->conn);
}

void
forward_drain(struct dnsd *d)
{
	if (!TAILQ_EMPTY(&d->forwards))
		accept_pause_note(&d->lull, TAILQ_FIRST(&d->forwards)->begun);
}
