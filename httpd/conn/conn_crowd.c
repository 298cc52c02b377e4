/*
 * Writes to a crowd of connections with several threads; see conn.h.
 *
 * When one change wakes thousands of clients, their answer is made once, and
 * nearly all the time goes into the kernel's TCP, one send() for each. Only
 * more processors make that faster.
 *
 * Tests  tests/e2e/http_blocking.bats, tests/bench/wake.py
 */
#include <stdlib.h>

#include "conn_state.h"
#include "common/base/xmalloc.h"

struct sending {
	struct conn *conn; /* lent */
	ssize_t result;
};

void
conn_settle_soon(struct conn *c)
{
	if (c->is_in_crowd)
		return;
	c->is_in_crowd = true;
	TAILQ_INSERT_TAIL(&c->conns->crowd, c, crowd_link);
	c->conns->crowd_count++;
}

void
conn_leave_crowd(struct conn *c)
{
	if (!c->is_in_crowd)
		return;
	c->is_in_crowd = false;
	TAILQ_REMOVE(&c->conns->crowd, c, crowd_link);
	c->conns->crowd_count--;
}

static void
sending_run(void *arg, size_t index)
{
	struct sending *s = (struct sending *)arg + index;

	s->result = conn_write_begin(s->conn);
}

/* Streams of HTTP/2 share their carrier, so they are left to conn_settle(). */
static void
crowd_write(struct conns *all)
{
	struct sending *list = xcalloc(all->crowd_count, sizeof(*list));
	size_t count = 0;
	struct conn *c;

	TAILQ_FOREACH(c, &all->crowd, crowd_link)
		if (conn_unsent(c) > 0 && !channel_is_stream(&c->channel))
			list[count++].conn = c;
	worker_share(all->httpd->daemon->workers, sending_run, list, count);
	for (size_t i = 0; i < count; i++)
		conn_write_end(list[i].conn, list[i].result);
	free(list);
}

/* A connection that joins the crowd again waits for the next turn. */
void
conns_turn(struct conns *all)
{
	size_t left = all->crowd_count;
	struct conn *c;

	if (left >= CROWD_COUNT_MIN)
		crowd_write(all);
	while (left-- > 0 && (c = TAILQ_FIRST(&all->crowd)) != NULL) {
		conn_leave_crowd(c);
		conn_settle(c);
	}
	all->finished_count = 0;
	if (all->crowd_count > 0)
		daemon_turn_again(all->httpd->daemon);
}
