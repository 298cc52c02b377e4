/* Passes an issued certificate to the other daemons; see
 * issued_certificates.h. */
#include "catalogd/catalogd.h"
#include "common/base/xmalloc.h"
#include "common/tls/tls_files.h"
#include "issued_certificates.h"

struct issued {
	struct edge_issued current;
	struct arena arena;  /* of `current` */
	unsigned untold;     /* FROM_BIT() of the daemons that lack it */
	const char *awaited; /* set until the first certificate has come */
	struct buf obstacle;
};

void
issued_certificates_turn(struct catalogd *c)
{
	const struct daemon *d = c->daemon;
	struct issued *i = c->issued;

	for (enum daemon_id id = 0; i->untold != 0 && id < DAEMON_COUNT; id++) {
		if ((i->untold & FROM_BIT(id)) == 0)
			continue;
		if (tls_uses_of(d->config, id) == 0 ||
		    edge_notify(d->edges[id], METHOD_Edge_Issued,
			&edge_issued_type, &i->current) != ERR_FULL)
			i->untold &= ~FROM_BIT(id);
	}
}

void
issued_certificates_tell(struct catalogd *c, enum daemon_id id)
{
	struct issued *i = c->issued;

	if (i->current.connect_roots.size + i->current.key.size +
		i->current.trusted.size ==
	    0)
		return;
	i->untold |= FROM_BIT(id);
	issued_certificates_turn(c);
}

/* Keep a copy, and pass it on if it is new. */
static void
current_set(struct catalogd *c, const struct edge_issued *next)
{
	struct issued *i = c->issued;
	struct arena former = i->arena;

	if (type_equal(&edge_issued_type, next, &i->current))
		return;
	arena_init(&i->arena);
	type_copy(&edge_issued_type, next, &i->arena, &i->current);
	arena_wipe(&former);
	i->untold = FROM_BIT(DAEMON_COUNT) - 1;
	issued_certificates_turn(c);
}

void
issued_certificates_set_pair(struct catalogd *c, const struct edge_issued *pair)
{
	struct issued *i = c->issued;
	struct edge_issued next = *pair;

	if (next.connect_roots.size == 0)
		next.connect_roots = i->current.connect_roots;
	next.trusted = i->current.trusted;
	next.retired = i->current.retired;
	current_set(c, &next);
	if (i->awaited == NULL)
		return;
	i->awaited = NULL;
	buf_deinit(&i->obstacle);
	/* healthd may have failed to register the node so far. */
	(void)edge_notify(c->daemon->edges[DAEMON_healthd],
	    METHOD_Edge_ServerJoined, &empty_type, &(struct empty){});
}

void
issued_certificates_set_roots(struct catalogd *c, struct slice connect_roots)
{
	struct edge_issued next = c->issued->current;

	next.connect_roots = connect_roots;
	current_set(c, &next);
}

void
issued_certificates_set_trust(
    struct catalogd *c, struct slice trusted, struct slice retired)
{
	struct edge_issued next = c->issued->current;

	next.trusted = trusted;
	next.retired = retired;
	current_set(c, &next);
}

/* --- Until the first certificate. --- */

void
issued_certificates_await(struct catalogd *c, const char *words)
{
	c->issued->awaited = words;
	buf_put_text(&c->issued->obstacle, words);
}

void
issued_certificates_explain(struct catalogd *c, struct slice why)
{
	struct issued *i = c->issued;

	if (i->awaited == NULL)
		return;
	buf_reset(&i->obstacle);
	buf_printf(&i->obstacle, "%s: %.*s", i->awaited, SLICE_ARGS(why));
}

struct slice
issued_certificates_obstacle(const struct catalogd *c)
{
	return (buf_slice(&c->issued->obstacle));
}

void
issued_certificates_open(struct catalogd *c)
{
	c->issued = xcalloc(1, sizeof(*c->issued));
}
