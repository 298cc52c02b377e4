/* The peers of a daemon, on socket pairs; see peers.h. */
#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/log/log.h"
#include "peers.h"

#define FILLER_BYTES_MAX (1200 * 1024)
/* A small buffer makes the daemon's longer writes partial. */
#define SOCKET_BYTES (16 * 1024)
#define TURNS_MAX    20000

static void
on_pending(struct ev_loop *loop)
{
	struct peers *peers = ev_userdata(loop);

	peers->is_busy |= ev_pending_count(loop) > peers->check_count;
	ev_invoke_pending(loop);
}

void
peers_init(struct peers *peers, void (*turn)(void))
{
	*peers =
	    (struct peers){ .turn = turn, .filler_left = FILLER_BYTES_MAX };
	peers->loop = ev_loop_new(EVBACKEND_POLL | EVFLAG_NOENV);
	ev_set_userdata(peers->loop, peers);
	ev_set_invoke_pending_cb(peers->loop, on_pending);
	virtual_time_reset();
}

void
peers_deinit(struct peers *peers)
{
	for (size_t i = 0; i < peers->count; i++) {
		assert(peers->all[i].fd < 0);
		buf_deinit(&peers->all[i].sent);
		buf_deinit(&peers->all[i].received);
	}
	ev_loop_destroy(peers->loop);
}

struct peer *
peers_add(struct peers *peers)
{
	int fds[2], size = SOCKET_BYTES;

	if (peers->count == PEERS_MAX)
		return (NULL);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds) != 0 ||
	    setsockopt(fds[1], SOL_SOCKET, SO_SNDBUF, &size, sizeof(size)) != 0)
		fatal("cannot make a socket pair: %s", strerror(errno));
	peers->is_busy = true;
	peers->all[peers->count] = (struct peer){ fds[0], fds[1] };
	return (&peers->all[peers->count++]);
}

void
peers_put_filler(struct peers *peers, size_t size, struct buf *out)
{
	size = MIN(size, peers->filler_left);
	peers->filler_left -= size;
	if (size > 0)
		memset(buf_extend(out, size), 0, size);
}

static void
peer_close(struct peer *peer)
{
	if (peer->fd >= 0)
		close(peer->fd);
	peer->fd = -1;
	peer->has_finished = true;
}

void
peers_step(struct peers *peers, struct step step)
{
	struct peer *peer;

	if (step.action == '&')
		peers->steps_left = step.number;
	if (step.action == 't')
		virtual_time_pass(
		    peers->loop, MILLISECONDS(100 * step.number * step.number));
	if (peers->count == 0)
		return;
	peer = &peers->all[step.number % peers->count];
	switch (step.action) {
	case 's':
		buf_put_slice(&peer->sent, step.data);
		break;
	case 'z':
		peers_put_filler(
		    peers, (size_t)4096 * step_argument(step, 0), &peer->sent);
		break;
	case 'p':
		peer->is_paused = !peer->is_paused;
		break;
	case 'h':
		if (!peer->has_finished)
			shutdown(peer->fd, SHUT_WR);
		peer->has_finished = true;
		break;
	case 'x':
		peer_close(peer);
		break;
	}
}

/* Returns whether the socket has taken any bytes. */
static bool
peer_send(struct peer *peer)
{
	ssize_t size;

	if (peer->has_finished || peer->sent_size == peer->sent.size)
		return (false);
	size = send(peer->fd, peer->sent.data + peer->sent_size,
	    peer->sent.size - peer->sent_size, MSG_NOSIGNAL);
	if (size > 0)
		peer->sent_size += (size_t)size;
	return (size > 0);
}

static void
peer_receive(struct peer *peer)
{
	static uint8_t bytes[4 * SOCKET_BYTES];
	ssize_t size = recv(peer->fd, bytes, sizeof(bytes), 0);

	if (size > 0)
		buf_put(&peer->received, bytes, (size_t)size);
	else
		peer->has_eof = true;
}

static void
peers_receive(struct peers *peers)
{
	struct pollfd fds[PEERS_MAX];

	for (size_t i = 0; i < peers->count; i++) {
		const struct peer *peer = &peers->all[i];
		bool is_reading = !peer->is_paused && !peer->has_eof;

		fds[i] = (struct pollfd){ is_reading ? peer->fd : -1, POLLIN };
	}
	peers->is_busy |= poll(fds, peers->count, 0) != 0;
	for (size_t i = 0; i < peers->count; i++)
		if (fds[i].revents != 0)
			peer_receive(&peers->all[i]);
}

void
peers_settle(struct peers *peers)
{
	unsigned turns = 0;

	do {
		turns++;
		assert(turns < TURNS_MAX);
		peers->is_busy = false;
		for (size_t i = 0; i < peers->count; i++)
			peers->is_busy |= peer_send(&peers->all[i]);
		ev_run(peers->loop, EVRUN_NOWAIT);
		peers->turn();
		peers_receive(peers);
	} while (peers->is_busy);
}

void
peers_step_end(struct peers *peers)
{
	if (peers->steps_left > 0) {
		peers->steps_left--;
		for (size_t i = 0; i < peers->count; i++)
			peer_send(&peers->all[i]);
	} else {
		peers->turn();
		peers_settle(peers);
	}
}

void
peers_resume(struct peers *peers)
{
	for (size_t i = 0; i < peers->count; i++)
		peers->all[i].is_paused = false;
	peers_settle(peers);
}

/* The daemon may dial again when a connection ends. */
void
peers_close(struct peers *peers)
{
	size_t closed = 0;

	do {
		while (closed < peers->count)
			peer_close(&peers->all[closed++]);
		peers_settle(peers);
	} while (closed < peers->count);
}
