/*
 * Keeps virtual addresses through a restore; see restore_virtual_ips.h.
 *
 * Tests  tests/system/snapshot/virtual_restore_test.py
 */
#include "restore_virtual_ips.h"

#include <sys/param.h>

#include "catalogd/core/catalog/kv.h"
#include "catalogd/core/mesh/virtual_ips.h"
#include "common/model/amended_line.h"
#include "common/model/mesh/virtual_ip.h"
#include "common/model/move_key.h"

#define SHOWN_NAME_BYTES_MAX 256

struct merging {
	const struct state *present; /* lent; NULL if no address is in use */
	struct state *to;	     /* lent */
	struct state backup;	     /* as it was */
	struct arena arena;
	uint64_t used; /* the present counter */
	uint64_t counter;
};

static bool
have_clients_moved(const struct virtual_restore *r)
{
	const struct row *row = kv_find(r->present, SLICE(MOVE_KEY));
	struct move_value value;

	return (row != NULL &&
		move_value_parse(KV_OF(row)->value, r->log_id, &value) &&
		move_home_after(value.count) == MOVE_SUCCESSORS);
}

static bool
has_addresses_in_use(const struct virtual_restore *r)
{
	return (virtual_ips_are_on(r->present) &&
		(!r->is_successor || have_clients_moved(r)));
}

bool
restore_virtual_ips_applies(const struct virtual_restore *r)
{
	return (has_addresses_in_use(r) ||
		state_count(r->restored, TABLE_VIRTUAL_IPS) > 0 ||
		virtual_ips_are_wanted(r->restored));
}

/* Empty the table, and choose the number after which new addresses begin. */
static void
table_clear(struct merging *m)
{
	uint64_t highest = 0;
	struct row *row;

	STATE_EACH(&m->backup, ORDER_VIRTUAL_IPS, SLICE(""), row) {
		highest = MAX(highest, VIRTUAL_IP_OF(row)->number);
		state_remove(m->to, row);
	}
	if (m->present != NULL && m->used >= highest)
		m->counter = m->used;
	else
		m->counter =
		    MIN(highest + AMENDED_VIRTUAL_GAP, VIRTUAL_IP_NUMBER_MAX);
}

static void
present_keep(struct merging *m)
{
	struct row *row;

	STATE_EACH(m->present, ORDER_VIRTUAL_IPS_AT, SLICE(""), row) {
		struct virtual_ip ip = *VIRTUAL_IP_OF(row);

		ip.manual.count = 0;
		virtual_ip_put(m->to, &ip);
	}
}

static void
backup_add(struct merging *m, struct virtual_ip ip)
{
	const struct virtual_ip *kept =
	    virtual_ip_find(m->to, &m->arena, ip.service);

	if (kept != NULL) {
		ip.number = kept->number;
	} else if (ip.number <= m->used) {
		if (ip.idle_since > 0 || m->counter >= VIRTUAL_IP_NUMBER_MAX)
			return;
		ip.number = ++m->counter;
	}
	virtual_ip_put(m->to, &ip);
}

static void
change_tell(struct merging *m, const struct virtual_ip *saved,
    const struct virtual_ip *ip, struct buf *lines)
{
	struct slice before = virtual_ip_text(saved->number, &m->arena);
	struct slice after = virtual_ip_text(ip->number, &m->arena);

	buf_put_text(lines, AMENDED_VIRTUAL_PREFIX);
	buf_put_quoted(lines, slice_at_most(ip->service, SHOWN_NAME_BYTES_MAX));
	buf_printf(lines,
	    " %s the address %.*s instead of %.*s, which it has in the "
	    "snapshot\n",
	    ip->number <= m->used ? "keeps" : "gets", SLICE_ARGS(after),
	    SLICE_ARGS(before));
}

static void
changes_tell(struct merging *m, struct buf *lines)
{
	size_t count = 0;
	struct row *row;

	STATE_EACH(&m->backup, ORDER_VIRTUAL_IPS_AT, SLICE(""), row) {
		const struct virtual_ip *saved = VIRTUAL_IP_OF(row);
		const struct virtual_ip *ip =
		    virtual_ip_find(m->to, &m->arena, saved->service);

		if (ip == NULL || ip->idle_since > 0 ||
		    ip->number == saved->number)
			continue;
		if (++count <= AMENDED_VIRTUAL_LISTED_MAX)
			change_tell(m, saved, ip, lines);
	}
	if (count > AMENDED_VIRTUAL_LISTED_MAX)
		buf_printf(lines, AMENDED_VIRTUAL_PREFIX "and %zu more\n",
		    count - AMENDED_VIRTUAL_LISTED_MAX);
}

void
restore_virtual_ips_amend(
    const struct virtual_restore *r, uint64_t index, struct buf *lines)
{
	struct merging m = { .to = r->restored };
	struct row *row;

	if (has_addresses_in_use(r)) {
		m.present = r->present;
		m.used = virtual_ips_counter(r->present);
	}
	state_begin(m.to, index);
	state_init_copy(&m.backup, m.to);
	table_clear(&m);
	if (m.present != NULL)
		present_keep(&m);
	STATE_EACH(&m.backup, ORDER_VIRTUAL_IPS_AT, SLICE(""), row)
		backup_add(&m, *VIRTUAL_IP_OF(row));
	virtual_ip_put(m.to,
	    &(struct virtual_ip){ .service = SLICE(""), .number = m.counter });
	virtual_ips_settle(m.to);
	changes_tell(&m, lines);
	state_deinit(&m.backup);
	arena_deinit(&m.arena);
	state_begin(m.to, index);
}
