/* Gauges of members, services and the signing CA; see gauges.h. */
#include <stdlib.h>
#include <string.h>

#include "catalogd/catalogd.h"
#include "catalogd/core/ca.h"
#include "catalogd/core/index.h"
#include "common/base/xmalloc.h"
#include "common/codec/x509.h"
#include "common/metrics/metrics.h"
#include "gauges.h"

#define NAMES_PAUSE_S 5

struct name_count {
	struct catalogd *owner; /* lent */
	struct gauges *gauges;	/* lent */
	struct state state;	/* the copy that the job reads */
	struct job job;
	size_t count;
};

static void
gauge_set(const struct catalogd *c, enum metric_id id, size_t value)
{
	struct slice datacenter = slice_of_text(c->daemon->config->datacenter);

	metrics_add_labelled(id, &datacenter, (double)value);
}

static void
members_measure(const struct catalogd *c)
{
	size_t servers = 0;
	const struct member *m;

	if (!c->leader.members.is_complete)
		return;
	SERVERS_EACH(&c->leader.members, m)
		servers += m->serf.status == MEMBER_ALIVE;
	gauge_set(c, METRIC_members_servers, servers);
	gauge_set(
	    c, METRIC_members_clients, c->leader.members.live_client_count);
}

static void
names_count(void *arg)
{
	struct name_count *n = arg;
	struct slice last = SLICE("");
	struct row *row;

	STATE_EACH(&n->state, ORDER_SERVICES_BY_NAME, SLICE(""), row) {
		n->count += !slice_equal_fold(SERVICE_OF(row)->name, last);
		last = SERVICE_OF(row)->name;
	}
}

static void
names_done(void *arg)
{
	struct name_count *n = arg;

	gauge_set(n->owner, METRIC_state_services, n->count);
	n->gauges->is_counting = false;
	trash_add_rows(&n->owner->trash, &n->state);
	state_deinit(&n->state);
	free(n);
}

static void
names_measure(struct gauges *g, struct catalogd *c, int64_t now)
{
	uint64_t index = index_of(c->state, INDEX_SERVICES);
	struct name_count *n;

	/* The wall clock may step back. */
	if (g->is_counting || g->services_index == index ||
	    llabs(now - g->counted_at) < NAMES_PAUSE_S)
		return;
	g->is_counting = true;
	g->counted_at = now;
	g->services_index = index;
	n = xcalloc(1, sizeof(*n));
	n->owner = c;
	n->gauges = g;
	n->job =
	    (struct job){ .run = names_count, .done = names_done, .arg = n };
	state_init_copy(&n->state, c->state);
	worker_add(c->daemon->workers[WORKER_LONG], &n->job);
}

/* The primary datacenter signs with the root, and any other with its newest
 * intermediate. Returns 0 if there is no such certificate. */
static int64_t
signer_end_read(const struct config *config, const struct ca_root *root)
{
	const struct slice_list *chain = &root->intermediate_certs;
	struct slice pem = root->root_cert;
	struct arena arena = { 0 };
	struct buf why = { 0 };
	struct x509 cert;
	int64_t end = 0;

	if (strcmp(config->datacenter, config->primary_datacenter) != 0)
		pem = chain->count > 0 ? chain->items[chain->count - 1]
				       : SLICE("");
	if (x509_read(pem, &arena, &cert, &why) == ERR_OK)
		end = cert.not_after.seconds;
	buf_deinit(&why);
	arena_deinit(&arena);
	return (end);
}

static void
signer_measure(struct gauges *g, const struct catalogd *c, int64_t now)
{
	const struct ca_root *root = ca_active_root(c->state);
	uint64_t index = root != NULL ? root->indexes.modify_index : 0;

	if (g->root_index != index) {
		g->root_index = index;
		g->signer_end =
		    root != NULL ? signer_end_read(c->daemon->config, root) : 0;
	}
	if (g->signer_end != 0)
		metrics_add(
		    METRIC_signer_expiry, (double)(g->signer_end - now));
	else
		metrics_end(METRIC_signer_expiry);
}

void
gauges_measure(struct gauges *g, struct catalogd *c, int64_t now)
{
	members_measure(c);
	names_measure(g, c, now);
	signer_measure(g, c, now);
}
