/* Finds copies of this server's instances at other servers; see copies.h. */
#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

#include "catalogd/catalogd.h"
#include "catalogd/core/catalog/service.h"
#include "catalogd/core/sharing/sharing.h"
#include "common/base/ip.h"
#include "common/base/xmalloc.h"
#include "common/hash/hash.h"
#include "common/log/log.h"
#include "common/metrics/condition.h"
#include "copies.h"

#define LOG_NAME       "agent.server"
#define PAUSE_S	       5
#define SERVER_SERVICE SLICE("consul")

/* The job touches only the members from `state` on. */
struct search {
	struct catalogd *owner; /* lent */
	struct copies *copies;	/* lent */
	struct job job;
	struct state state; /* a copy */
	struct arena arena;
	struct slice node;
	struct slice_list of_files; /* sorted IDs of services */
	size_t count;
	const struct service_row *example; /* another server's; lent by state */
};

static int
folded_compare(struct slice a, struct slice b)
{
	if (a.size != b.size)
		return (a.size < b.size ? -1 : 1);
	return (a.size == 0 ? 0
			    : strncasecmp((const char *)a.data,
				  (const char *)b.data, a.size));
}

static int
endpoint_order(const void *a, const void *b)
{
	const struct service_row *x = *(const struct service_row *const *)a;
	const struct service_row *y = *(const struct service_row *const *)b;
	int order = slice_compare(x->address, y->address);

	if (order == 0)
		order = (x->port > y->port) - (x->port < y->port);
	return (order != 0 ? order : folded_compare(x->name, y->name));
}

/* Proxies and gateways are never shared, so the key would not help them. An
 * empty address counts as loopback. */
static bool
may_be_copy(const struct service_row *one)
{
	return (one->kind.size == 0 && !ip_is_loopback_host(one->address) &&
		!slice_equal(one->name, SERVER_SERVICE));
}

/* Returns how many instances of servers may be copies, and lists them in `out`
 * unless it is NULL. */
static size_t
candidates_list(struct search *s, const struct service_row **out)
{
	struct slice servers = KEY(&s->arena, SERVER_SERVICE);
	struct row *server, *row;
	size_t count = 0;

	STATE_EACH(&s->state, ORDER_SERVICES_BY_NAME, servers, server) {
		struct slice node;

		if (!slice_equal(SERVICE_OF(server)->id, SERVER_SERVICE))
			continue;
		node = KEY(&s->arena, SERVICE_OF(server)->node);
		STATE_EACH(&s->state, ORDER_SERVICES, node, row) {
			if (!may_be_copy(SERVICE_OF(row)))
				continue;
			if (out != NULL)
				out[count] = SERVICE_OF(row);
			count++;
		}
	}
	return (count);
}

static bool
is_of_file(const struct search *s, const struct service_row *one)
{
	return (bsearch(&one->id, s->of_files.items, s->of_files.count,
		    sizeof(struct slice), slice_order) != NULL);
}

/* Judge instances that have the same service, address and port. */
static void
group_judge(struct search *s, const struct service_row **all, size_t count)
{
	const struct service_row *other = NULL;
	size_t own = 0;

	for (size_t i = 0; i < count; i++) {
		if (!slice_equal_fold(all[i]->node, s->node))
			other = all[i];
		else if (!is_of_file(s, all[i]))
			own++;
	}
	if (other == NULL || own == 0)
		return;
	s->count += own;
	s->example = other;
}

static void
search_run(void *arg)
{
	struct search *s = arg;
	size_t count = candidates_list(s, NULL);
	const struct service_row **all =
	    arena_array(&s->arena, count + 1, sizeof(*all));

	candidates_list(s, all);
	qsort(all, count, sizeof(*all), endpoint_order);
	for (size_t first = 0, end = 1; end <= count; end++) {
		if (end < count && endpoint_order(&all[first], &all[end]) == 0)
			continue;
		group_judge(s, &all[first], end - first);
		first = end;
	}
}

static void
copies_warn(const struct search *s)
{
	const struct service_row *one = s->example;

	if (!condition_is_raised(FAULT_INSTANCE_COPIES))
		log_warn(LOG_NAME,
		    "a service instance of this server is also registered on "
		    "another server",
		    "service=%.*s address=%.*s port=%" PRId64 " server=%.*s",
		    SLICE_ARGS(one->name), SLICE_ARGS(one->address), one->port,
		    SLICE_ARGS(one->node));
	condition_raise(FAULT_INSTANCE_COPIES,
	    "%zu of this server's service instances are also registered on "
	    "another server; the log names an example",
	    s->count);
}

static void
search_done(void *arg)
{
	struct search *s = arg;

	if (s->count > 0)
		copies_warn(s);
	else
		condition_clear(FAULT_INSTANCE_COPIES);
	s->copies->is_searching = false;
	trash_add_rows(&s->owner->trash, &s->state);
	state_deinit(&s->state);
	arena_deinit(&s->arena);
	free(s);
}

/* The IDs are copied, since a reload may replace them while the job runs. */
static void
search_start(struct copies *copies, struct catalogd *c)
{
	const struct config *config = c->daemon->config;
	struct search *s = xcalloc(1, sizeof(*s));
	struct slice *ids =
	    arena_array(&s->arena, config->service_count + 1, sizeof(*ids));

	for (size_t i = 0; i < config->service_count; i++)
		ids[i] = arena_copy(&s->arena,
		    slice_or(config->services[i].id, config->services[i].name));
	slices_sort(ids, config->service_count);
	s->of_files.items = ids;
	s->of_files.count = config->service_count;
	s->node = slice_of_text(config->node_name);
	s->owner = c;
	s->copies = copies;
	s->job =
	    (struct job){ .run = search_run, .done = search_done, .arg = s };
	state_init_copy(&s->state, c->state);
	worker_add(c->daemon->workers[WORKER_LONG], &s->job);
}

/* After a reload, an instance may turn out to be one of a file. */
static uint64_t
files_hash(const struct config *config)
{
	uint64_t hash = 0;

	for (size_t i = 0; i < config->service_count; i++)
		hash = hash_bytes(hash,
		    slice_or(config->services[i].id, config->services[i].name));
	return (hash);
}

static bool
has_several_servers(struct catalogd *c)
{
	const struct btree *instances =
	    &c->state->orders[ORDER_SERVICES_BY_NAME];

	return (
	    btree_sum(instances, KEY(&c->scratch, SERVER_SERVICE)).count > 1);
}

void
copies_note_row(
    struct copies *copies, struct catalogd *c, const struct row *row)
{
	if (row->table != TABLE_SERVICES || !copies->is_current)
		return;
	arena_reset(&c->scratch);
	if (slice_equal(SERVICE_OF(row)->id, SERVER_SERVICE) ||
	    service_find(c->state, &c->scratch, SERVICE_OF(row)->node,
		SERVER_SERVICE) != NULL)
		copies->is_current = false;
}

void
copies_watch(struct copies *copies, struct catalogd *c, int64_t now)
{
	uint64_t hash;

	/* The wall clock may step back. */
	if (copies->is_searching || llabs(now - copies->searched_at) < PAUSE_S)
		return;
	arena_reset(&c->scratch);
	if (sharing_mode(c->state, &c->scratch) != SHARING_OFF ||
	    !has_several_servers(c)) {
		condition_clear(FAULT_INSTANCE_COPIES);
		copies->is_current = false;
		return;
	}
	hash = files_hash(c->daemon->config);
	if (copies->is_current && copies->files_hash == hash)
		return;
	*copies = (struct copies){ .is_searching = true,
		.searched_at = now,
		.is_current = true,
		.files_hash = hash };
	search_start(copies, c);
}
