/* Many incoming links: their count by address, and the work of one turn. */
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "raftd/net/link.h"
#include "tests/lib/await.h"
#include "tests/lib/tap.h"

#define CROWD 20

static struct links links;
static unsigned greeted, late;

/* Takes all the time that a turn has for newcomers. */
static void
on_hello(struct link *link)
{
	usleep((useconds_t)(LINKS_GREET_TIME.ns / 1000));
	greeted++;
	link_close(link);
}

static void
on_late(struct link *link)
{
	late++;
	link_close(link);
}

static const struct link_use use = {
	.on_bytes = on_hello,
	.on_timer = on_late,
};

static struct link *
accepted(const char *remote, int *peer)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) != 0)
		abort();
	*peer = ends[1];
	return (link_accepted(&links, ends[0], remote, &use, NULL));
}

static void
test_links_are_counted_by_address(void)
{
	int peers[4];
	struct link *all[] = {
		accepted("10.0.0.1:1", &peers[0]),
		accepted("10.0.0.1:2", &peers[1]),
		accepted("10.0.0.11:1", &peers[2]),
		accepted("[::1]:1", &peers[3]),
	};

	CHECK_EQ(link_count_like(all[1]), 2);
	CHECK_EQ(link_count_like(all[2]), 1);
	CHECK(link_is_from(all[3], "[::1]:8300"));
	CHECK(!link_is_from(all[2], "10.0.0.1:8300"));
	link_close(all[0]);
	CHECK_EQ(link_count_like(all[1]), 1);
	for (size_t i = 0; i < 4; i++) {
		link_close(all[i]);
		close(peers[i]);
	}
	CHECK_EQ(links.hosts.count, 0);
	links_turn(&links);
}

static void
test_a_turn_looks_only_at_links_with_new_bytes(void)
{
	int peers[3];
	struct link *idle = accepted("10.0.0.1:1", &peers[0]),
		    *busy = accepted("10.0.0.1:2", &peers[1]),
		    *gone = accepted("10.0.0.1:3", &peers[2]);
	char got[4];

	buf_put_text(link_out(busy), "a");
	buf_put_text(link_out(gone), "b");
	buf_put_text(link_out(busy), "c");
	link_close(gone);
	CHECK(TAILQ_FIRST(&links.due) == busy);
	CHECK(TAILQ_NEXT(busy, due) == NULL);
	links_turn(&links);
	CHECK(TAILQ_EMPTY(&links.due));
	CHECK_EQ(read(peers[1], got, sizeof(got)), 2);
	link_close(idle);
	link_close(busy);
	for (size_t i = 0; i < 3; i++)
		close(peers[i]);
	links_turn(&links);
}

/* Returns a link that has a first byte to read. */
static struct link *
newcomer(int *peer)
{
	struct link *link = accepted("10.0.0.1:1", peer);

	link->is_newcomer = true;
	link_set_timer(link, SECONDS(3600));
	CHECK(write(*peer, "x", 1) == 1);
	return (link);
}

static void
test_a_crowd_of_newcomers_takes_many_turns(void)
{
	struct link *crowd[CROWD];
	int peers[CROWD], server;

	for (size_t i = 0; i < CROWD; i++)
		crowd[i] = newcomer(&peers[i]);
	newcomer(&server)->is_newcomer = false;
	ev_run(links.loop, EVRUN_NOWAIT);
	CHECK_EQ(greeted, 1);
	for (size_t i = 0; i < CROWD; i++)
		CHECK(!ev_is_active(&crowd[i]->timer));
	link_close(crowd[CROWD / 2]);
	for (unsigned i = 2; i <= CROWD; i++) {
		CHECK_EQ(links_greet(&links), i < CROWD);
		CHECK_EQ(greeted, i);
		links_turn(&links);
	}
	for (size_t i = 0; i < CROWD; i++)
		close(peers[i]);
	close(server);
}

static void
on_part(struct link *link)
{
	buf_reset(&link->in);
}

static void
turn(void)
{
	ev_run(links.loop, EVRUN_NOWAIT);
	(void)links_greet(&links);
	links_turn(&links);
	usleep(1000);
}

static void
test_a_newcomer_that_stalls_is_late(void)
{
	static const struct link_use stalling = {
		.on_bytes = on_part,
		.on_timer = on_late,
	};
	int peer;
	struct link *link = newcomer(&peer);

	link->use = &stalling;
	link_set_timer(link, MILLISECONDS(50));
	AWAIT(late == 1, turn());
	close(peer);
}

int
main(void)
{
	links_init(&links, ev_default_loop(EVFLAG_NOENV), "");
	RUN(test_links_are_counted_by_address);
	RUN(test_a_turn_looks_only_at_links_with_new_bytes);
	RUN(test_a_crowd_of_newcomers_takes_many_turns);
	RUN(test_a_newcomer_that_stalls_is_late);
	return (tap_done());
}
