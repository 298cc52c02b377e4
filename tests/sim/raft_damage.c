/*
 * Damages the files of simulated nodes, reacts as raftd/disk.c does, and says
 * whether the cluster must survive it.
 *
 * For that verdict each node has an excuse, which only the faults give it. A
 * node that loses more than its excuse, through its own reaction, can leave the
 * cluster without a leader that it should have had.
 */
#include "raft_sim.h"

/* --- Faults. --- */

/* A bad checksum and a read error that lasts are the same to raftd. */
static void
damage_one(struct cluster *c, struct node *node)
{
	struct disk *disk = &node->disk;

	c->damages++;
	if (disk->snapshot.index > 0 && chance(c, 400))
		disk->has_bad_snapshot = true;
	else if (disk->count > 0 && disk->bad_index == 0)
		disk->bad_index = disk_last_index(disk) - roll(c, disk->count);
}

void
fault_damage(struct cluster *c)
{
	unsigned share = chance(c, 120) ? 900 : 150;

	for (size_t i = 0; i < c->node_count; i++)
		if (c->nodes[i].is_alive && chance(c, share))
			damage_one(c, &c->nodes[i]);
}

/* Shorter errors end within file_read_patiently(), and raftd never sees them.
 * This one outlasts that, as an outage of shared storage does. */
void
fault_read_error(struct cluster *c)
{
	unsigned share = chance(c, 500) ? 1000 : 300;

	for (size_t i = 0; i < c->node_count; i++)
		if (c->nodes[i].is_alive && chance(c, share)) {
			c->damages++;
			damage_found(c, i);
		}
}

void
fault_scrub(struct cluster *c)
{
	for (size_t i = 0; i < c->node_count; i++)
		if (c->nodes[i].is_alive &&
		    disk_is_spoiled(&c->nodes[i].disk) &&
		    (c->is_calm || chance(c, 500)))
			damage_found(c, i);
}

/* --- What raftd does. --- */

void
damage_found(struct cluster *c, size_t at)
{
	c->nodes[at].disk.is_marked = true;
}

bool
damage_hinders(struct cluster *c, size_t at, const struct message *message)
{
	struct node *node = &c->nodes[at];
	const struct disk *disk = &node->disk;
	bool is_hit =
	    message->kind == MESSAGE_INSTALL && disk->has_bad_snapshot;

	if (message->kind == MESSAGE_APPEND)
		is_hit = disk->bad_index > message->as.append.prev_index &&
			 disk->bad_index <= message->as.append.prev_index +
						message->as.append.count;
	if (!is_hit)
		return (false);
	damage_found(c, at);
	if (!raft_is_taking_over(&node->raft))
		node->blocked_reads = 0;
	else if (message->kind == MESSAGE_APPEND &&
		 ++node->blocked_reads >= REPAIR_BLOCKED_READS_MAX)
		happen(c, HAPPEN_HOPELESS, at, 0);
	return (true);
}

void
damage_turn(struct cluster *c, size_t at)
{
	struct node *node = &c->nodes[at];

	if (node->fx.is_diverged)
		happen(c, HAPPEN_DIVERGED, at, 0);
	else if (node->disk.is_marked)
		node_snapshot(c, at);
}

void
damage_diverged(struct cluster *c, size_t at)
{
	struct node *node = &c->nodes[at];
	struct debt debt = raft_debt_if_emptied(&node->raft);

	store_mem_end(node->store, false);
	if (store_mem_begin(node->store))
		store_mem_end(node->store, false);
	node_crash(c, at);
	disk_empty(&node->disk, debt);
	if (node->excuse < EXCUSE_OWES)
		node->excuse = EXCUSE_OWES;
	c->divergences++;
	node_start(c, at);
}

/* --- What must survive. --- */

void
damage_excuse(struct node *node)
{
	const struct disk *disk = &node->disk;
	uint64_t covered =
	    disk->has_bad_snapshot ? disk->older.index : disk->snapshot.index;
	uint64_t last = disk_last_index(disk);
	enum excuse excuse = EXCUSE_NONE;

	if (disk->bad_index > covered ||
	    (covered < last && disk_entry(disk, covered + 1) == NULL))
		excuse = EXCUSE_OWES;
	if (disk->bad_index == last && disk_is_spoiled(disk))
		excuse = EXCUSE_BLIND;
	if (node->excuse < excuse)
		node->excuse = excuse;
}

static struct log_end
end_of(const struct node *node)
{
	return (log_end_later(trail_end(&node->raft.trail), node->raft.owed));
}

/* In a cluster of two, the one that is whole has all that is committed. */
static bool
could_win(const struct cluster *c, const struct node *candidate)
{
	const struct membership *all = &candidate->raft.latest;
	size_t votes = 0;

	if (!candidate->is_alive || candidate->excuse != EXCUSE_NONE ||
	    !membership_is_voter(all, &candidate->id))
		return (false);
	if (all->count == 2 && membership_voter_count(all) == 2)
		return (true);
	for (size_t i = 0; i < c->node_count; i++) {
		const struct node *one = &c->nodes[i];

		votes += one->is_alive && membership_is_voter(all, &one->id) &&
			 one->excuse != EXCUSE_BLIND &&
			 !log_end_is_before(end_of(candidate), end_of(one));
	}
	return (votes >= membership_quorum(all));
}

bool
damage_explains_stop(const struct cluster *c)
{
	for (size_t i = 0; i < c->node_count; i++)
		if (could_win(c, &c->nodes[i]))
			return (false);
	return (c->damages > 0);
}
