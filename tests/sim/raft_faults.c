/* The faults of the simulation, and the choice among them. See raft_sim.h. */
#include <string.h>

#include "raft_sim.h"

size_t
some_node(struct cluster *c)
{
	return ((size_t)roll(c, c->node_count));
}

bool
is_running(const struct cluster *c, size_t at)
{
	return (c->nodes[at].is_alive && !node_is_paused(c, at));
}

size_t
leading_node(struct cluster *c)
{
	size_t at = some_node(c);

	for (size_t i = 0; i < c->node_count; i++) {
		size_t one = (at + i) % c->node_count;

		if (is_running(c, one) &&
		    c->nodes[one].raft.role == ROLE_LEADER)
			return (one);
	}
	return (at);
}

void
stop(struct cluster *c, size_t at)
{
	damage_excuse(&c->nodes[at]);
	node_crash(c, at);
}

void
crash(struct cluster *c, size_t at)
{
	if (!c->nodes[at].is_alive || c->is_calm)
		return;
	stop(c, at);
	c->crashes++;
	happen(c, HAPPEN_RESTART, at, 10 * MS + (int64_t)roll(c, 400 * MS));
}

static void
fault_crash(struct cluster *c)
{
	crash(c, chance(c, 400) ? leading_node(c) : some_node(c));
}

static void
fault_heal(struct cluster *c)
{
	memset(c->is_cut, 0, sizeof(c->is_cut));
}

static void
fault_isolate(struct cluster *c)
{
	size_t at = chance(c, 500) ? leading_node(c) : some_node(c);

	for (size_t i = 0; i < c->node_count; i++)
		c->is_cut[at][i] = c->is_cut[i][at] = i != at;
}

/* A firewall cuts the leader off. Its followers see their connections reset,
 * and its port refuses them. Some have seen an orderly end long before. */
static void
fault_reject(struct cluster *c)
{
	size_t at = leading_node(c);

	node_cut_off(c, at);
	for (size_t i = 0; i < c->node_count; i++) {
		struct happening *one = happen(c, HAPPEN_GONE, i, MS);

		one->from = at;
		one->since = node_now(c, i);
		if (one->since.ns > 2000 * MS && chance(c, 500))
			one->closed_at.ns = one->since.ns - 2000 * MS;
	}
}

static void
fault_split(struct cluster *c)
{
	uint64_t side = roll(c, 1ULL << c->node_count);

	for (size_t i = 0; i < c->node_count; i++)
		for (size_t j = 0; j < c->node_count; j++)
			c->is_cut[i][j] =
			    ((side >> i) & 1) != ((side >> j) & 1);
}

static void
fault_one_way(struct cluster *c)
{
	size_t from = some_node(c), to = some_node(c);

	if (from != to)
		c->is_cut[from][to] = true;
}

static void
fault_net(struct cluster *c)
{
	static const unsigned losses[] = { 0, 0, 20, 100, 300 };

	c->loss = losses[roll(c, 5)];
	c->doubling = (unsigned)roll(c, 100);
}

static void
fault_disk(struct cluster *c)
{
	struct node *node = &c->nodes[some_node(c)];
	static const int64_t speeds[] = { MS / 2, MS / 2, 5 * MS, 60 * MS };

	node->disk_ns = speeds[roll(c, 4)];
	node->is_disk_full = chance(c, 150);
	node->is_disk_hanging = chance(c, 50);
}

/* Does this disk have all that its node has acknowledged, and more than the
 * first configuration? */
static bool
is_whole(const struct disk *disk)
{
	return (!disk->is_incomplete && disk_last_index(disk) > 1);
}

static bool
are_whole(const struct cluster *c, const struct membership *all)
{
	for (size_t i = 0; i < c->node_count; i++)
		if (membership_is_voter(all, &c->nodes[i].id) &&
		    !is_whole(&c->nodes[i].disk))
			return (false);
	return (true);
}

/* Empty a disk, or cut its log anywhere or among the newest entries. Term and
 * vote sometimes go back with the log, as with a lost WAL. */
static void
spoil(struct cluster *c, struct node *node)
{
	struct disk *disk = &node->disk;
	uint64_t last = disk_last_index(disk);
	const struct entry *entry;

	if (chance(c, 400) || last == 0) {
		disk_deinit(disk);
		node->was_emptied = true;
		return;
	}
	disk_damage(
	    disk, last - roll(c, last > 50 && chance(c, 500) ? 50 : last));
	if (chance(c, 500))
		return;
	entry = disk_entry(disk, disk_last_index(disk));
	disk->term = entry != NULL ? entry->term : disk->snapshot.term;
	disk->vote = raft_name_of("");
}

/* One disk loses data, if those of all voters are whole. */
static void
fault_loss(struct cluster *c)
{
	size_t at = chance(c, 200) ? leading_node(c) : some_node(c);

	if (c->nodes[at].is_retired || !are_whole(c, &c->members))
		return;
	crash(c, at);
	spoil(c, &c->nodes[at]);
	c->nodes[at].excuse = EXCUSE_BLIND;
	c->damages++;
	if (chance(c, 500))
		return;
	/* A power cut has taken the leader too, and mended the network. */
	crash(c, leading_node(c));
	fault_heal(c);
}

void
fault_calm(struct cluster *c)
{
	fault_heal(c);
	c->loss = 0;
	for (size_t i = 0; i < c->node_count; i++)
		c->nodes[i].is_disk_full = c->nodes[i].is_disk_hanging = false;
}

static void
change_once(struct cluster *c, size_t at)
{
	struct node *who = &c->nodes[some_node(c)];
	struct event event = { .kind = RAFT_CHANGE };

	event.as.change.id = ++c->last_id;
	event.as.change.change = (struct change){
		.kind = (enum change_kind)roll(c, 4),
		.id = who->id,
		.address = who->address,
	};
	/* A cluster of two stops at every fault, so let it grow. */
	if (membership_voter_count(&c->nodes[at].raft.latest) < 3)
		event.as.change.change.kind = CHANGE_ADD_VOTER;
	/* Like autopilot, give a vote only to a server that has caught up, and
	 * take none while a voter has not. */
	if (event.as.change.change.kind == CHANGE_ADD_VOTER
		? !is_whole(&who->disk)
		: !are_whole(c, &c->nodes[at].raft.latest))
		event.as.change.change.kind = CHANGE_ADD_NONVOTER;
	c->changes++;
	node_step(c, at, &event);
}

/* Make one to three changes at once; all but the first must be refused. */
static void
fault_membership(struct cluster *c)
{
	size_t at = leading_node(c);
	uint64_t count = 1 + roll(c, 3);

	while (!c->loses_disks && is_running(c, at) && count-- > 0)
		change_once(c, at);
}

static void
fault_snapshot(struct cluster *c)
{
	size_t at = some_node(c);

	if (is_running(c, at))
		node_snapshot(c, at);
}

/* Often the leader is cut off or dies before the others have the snapshot. */
static void
fault_restore(struct cluster *c)
{
	size_t at = leading_node(c);
	struct raft *raft = &c->nodes[at].raft;
	struct event event = { .kind = RAFT_RESTORE };

	if (!is_running(c, at) ||
	    !raft_may_restore(raft, &(const char *){ NULL }))
		return;
	c->restores++;
	event.as.restore.index =
	    chance(c, 500) ? 0 : raft->trail.last_index + roll(c, 300);
	node_step(c, at, &event);
	if (chance(c, 400))
		node_cut_off(c, at);
	else if (chance(c, 400))
		happen(c, HAPPEN_CRASH, at, (int64_t)roll(c, 10 * MS));
}

static void
fault_pause(struct cluster *c)
{
	size_t at = chance(c, 700) ? leading_node(c) : some_node(c);

	if (!c->nodes[at].is_alive || node_is_paused(c, at))
		return;
	c->pauses++;
	c->nodes[at].paused_until = instant_add(
	    c->now, NANOSECONDS(10 * MS + (int64_t)roll(c, 600 * MS)));
}

static void
fault_transfer(struct cluster *c)
{
	size_t at = leading_node(c);

	if (!is_running(c, at))
		return;
	c->transfers++;
	node_step(c, at, &(struct event){ .kind = RAFT_TRANSFER });
}

void
fitness_set(struct cluster *c, size_t at, enum fitness fitness)
{
	if (is_running(c, at))
		node_step(c, at,
		    &(struct event){
			.kind = RAFT_FITNESS, .as.fitness = fitness });
}

/* One node's catalogd is slow, away, or back; those of the others are well. */
static void
fault_fitness(struct cluster *c)
{
	size_t at = chance(c, 600) ? leading_node(c) : some_node(c);

	for (size_t i = 0; i < c->node_count; i++)
		fitness_set(
		    c, i, i == at ? (enum fitness)roll(c, 3) : FITNESS_FIT);
}

void
fault_at(struct cluster *c, size_t at)
{
	switch (roll(c, 5)) {
	case 0:
		stop(c, at);
		node_start(c, at);
		break;
	case 1:
		c->nodes[at].paused_until =
		    instant_add(c->now, MILLISECONDS(roll(c, 600)));
		break;
	case 2:
		for (size_t i = 0; i < c->node_count; i++)
			c->is_cut[at][i] = c->is_cut[i][at] = i != at;
		break;
	case 3:
		fault_heal(c);
		c->is_cut[leading_node(c)][at] = true;
		break;
	default:
		for (size_t i = 0; i < c->node_count; i++) {
			c->is_cut[at][i] = chance(c, 300);
			c->is_cut[i][at] = chance(c, 500);
		}
		break;
	}
}

void
fault(struct cluster *c)
{
	static void (*const faults[])(struct cluster *) = { fault_crash,
		fault_crash, fault_heal, fault_heal, fault_heal, fault_isolate,
		fault_split, fault_one_way, fault_net, fault_disk, fault_disk,
		fault_membership, fault_membership, fault_snapshot,
		fault_snapshot, fault_snapshot, fault_transfer, fault_pause,
		fault_fitness, fault_reject };
	static void (*const damages[])(struct cluster *) = { fault_damage,
		fault_read_error, fault_scrub, fault_scrub, fault_restore,
		fault_restore, fault_calm };

	if (c->is_calm)
		return;
	if (c->damages_disks && chance(c, 300))
		damages[roll(c, sizeof(damages) / sizeof(damages[0]))](c);
	if (c->loses_disks && chance(c, 150))
		fault_loss(c);
	if (c->loses_disks && chance(c, 100))
		fault_calm(c);
	/* More faults would leave too few elections for short terms. */
	if (!c->has_short_terms || chance(c, 200))
		faults[roll(c, sizeof(faults) / sizeof(faults[0]))](c);
	happen(c, HAPPEN_FAULT, 0, (int64_t)roll(c, 2 * FAULT_MS * MS) + 1);
}
